package io.sierra.server.streams;

import io.sierra.cluster.Node;
import io.sierra.server.streams.GroupRequest.Take;

/**
 * A group that had delivered all its entries at a watermark, valid until the stream's thread works
 * again. A read of a thousand streams spends most of its time on cache misses, and this record
 * spares it the walk through each stream's state.
 */
record DrainedGroup(String name, StreamGroup group, int partitionId, long watermark) {
    /** Returns true if only a new event in the partition can give {@code take} an entry. */
    boolean covers(Take take) {
        return take.minIdleMillis() == GroupRequest.NONE && name.equals(take.group());
    }

    boolean isCurrent(Node node) {
        return node.failureOf(partitionId) == null
                && node.reader().watermark(partitionId) == watermark;
    }
}
