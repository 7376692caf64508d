package io.sierra.server.commands.streams;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the ids that XREAD found to be the last of their streams. A client that follows many
 * streams repeats nearly all its ids in every call, and each lookup would read an event.
 *
 * <p>Thread-safe without locks: the entries are immutable, and a lost update only repeats a lookup.
 */
final class LastEntryIdCache {
    private static final int SLOTS = 1 << 14;

    private final @Nullable End[] ends = new @Nullable End[SLOTS];

    /**
     * The last entry of a stream at a watermark.
     *
     * @param nameHash identifies the stream in constant space
     */
    private record End(PartitionKey nameHash, EntryId id, long watermark) {}

    /** Returns a watermark at which this id was the stream's last, or -1 if none is known. */
    long watermarkOf(StreamId stream, EntryId id) {
        End end = ends[slotOf(stream)];
        return end != null
                        && end.id().equals(id)
                        && end.nameHash().equals(stream.defaultPartitionKey())
                ? end.watermark()
                : -1;
    }

    void put(StreamId stream, EntryId lastId, long watermark) {
        ends[slotOf(stream)] = new End(stream.defaultPartitionKey(), lastId, watermark);
    }

    private static int slotOf(StreamId stream) {
        return Math.floorMod(stream.hashCode(), SLOTS);
    }
}
