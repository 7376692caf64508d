package io.sierra.server.commands.streamgroups;

import java.util.List;

/**
 * Keeps an {@code XREADGROUP} over several streams fair when its reply cannot cover them all. It
 * remembers where the last call for a list of streams stopped, so that the next call on any
 * connection starts with the streams that were left out. The positions are only hints, so threads
 * share them without synchronization, and two lists may share a slot.
 */
final class StreamRoundRobin {
    private static final int SLOTS = 4096;

    private final int[] starts = new int[SLOTS];

    int slotOf(String group, List<RequestedStream> sources) {
        int hash = group.hashCode();
        for (RequestedStream source : sources) {
            hash = 31 * hash + source.stream().hashCode();
        }
        return Math.floorMod(hash ^ (hash >>> 16), SLOTS);
    }

    int start(int slot) {
        return starts[slot];
    }

    void setStart(int slot, int index) {
        starts[slot] = index;
    }
}
