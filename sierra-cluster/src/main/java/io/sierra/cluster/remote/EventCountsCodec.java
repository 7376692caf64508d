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
        out.number(counts.streams()).number(counts.events()).number(counts.groups().size());
        counts.groups().forEach((group, count) -> out.text(group).number(count));
    }

    static EventCounts read(MessageReader in) {
        long streams = in.number();
        long events = in.number();
        TreeMap<String, Long> groups = new TreeMap<>();
        for (int left = in.count(); left > 0; left--) {
            groups.put(in.text(), in.number());
        }
        return new EventCounts(streams, events, groups);
    }
}
