package io.sierra.cluster.remote;

import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.routing.MessageWriter;
import io.sierra.storage.read.EventCounts;
import java.util.TreeMap;

/**
 * Encodes and decodes the result of counting events ({@link EventCounts}) in messages between
 * nodes.
 */
final class EventCountsCodec {
    private EventCountsCodec() {}

    static void write(EventCounts counts, MessageWriter out) {
        out.writeVarLong(counts.streams())
                .writeVarLong(counts.events())
                .writeVarLong(counts.groups().size());
        counts.groups().forEach((group, count) -> out.writeString(group).writeVarLong(count));
    }

    static EventCounts read(MessageReader in) {
        long streams = in.readVarLong();
        long events = in.readVarLong();
        TreeMap<String, Long> groups = new TreeMap<>();
        for (int left = in.readCount(); left > 0; left--) {
            groups.put(in.readString(), in.readVarLong());
        }
        return new EventCounts(streams, events, groups);
    }
}
