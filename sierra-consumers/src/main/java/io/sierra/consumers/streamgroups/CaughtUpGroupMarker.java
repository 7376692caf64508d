package io.sierra.consumers.streamgroups;

import io.sierra.cluster.Node;
import io.sierra.consumers.streamgroups.GroupRequest.Take;

/**
 * A cached note that a consumer group had no undelivered entries when its partition ended at {@code
 * watermark}. It lets an {@code XREADGROUP} over many streams skip this stream without inspecting
 * its state, which would cost CPU cache misses. Valid until the stream's thread next does work.
 */
record CaughtUpGroupMarker(String name, StreamGroup group, int partitionId, long watermark) {
    /** Returns true if only a new event in the partition can give {@code take} an entry. */
    boolean covers(Take take) {
        return take.minIdleMillis() == GroupRequest.NONE && name.equals(take.group());
    }

    boolean isCurrent(Node node) {
        return node.failureOf(partitionId) == null
                && node.reader().watermark(partitionId) == watermark;
    }
}
