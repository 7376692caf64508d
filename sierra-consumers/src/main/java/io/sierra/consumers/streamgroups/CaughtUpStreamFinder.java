package io.sierra.consumers.streamgroups;

import io.sierra.cluster.Node;
import io.sierra.consumers.streamgroups.GroupRequest.Take;
import io.sierra.protocol.id.StreamId;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;

/**
 * Finds the streams of one {@code XREADGROUP} that have no entry for the consumer, without waking
 * the threads that serve their consumer groups. A stream whose partition has no new events costs no
 * read.
 */
record CaughtUpStreamFinder(
        Node node, Map<StreamId, GroupCallBatcher> queues, Take take, long nowMillis) {
    /** Returns the indexes of the streams that are certainly empty. Blocks. */
    BitSet in(List<StreamId> streams) {
        IntPredicate isLatest = node.cluster() == null ? _ -> true : awaitLatest(streams);
        BitSet empty = new BitSet();
        for (int i = 0; i < streams.size(); i++) {
            GroupCallBatcher queue = queues.get(streams.get(i));
            empty.set(i, queue != null && queue.pollIfEmpty(take, isLatest, nowMillis));
        }
        return empty;
    }

    /** Passes one read barrier for the idle streams; returns the partitions that it covers. */
    private IntPredicate awaitLatest(List<StreamId> streams) {
        BitSet partitions = new BitSet();
        for (StreamId stream : streams) {
            GroupCallBatcher queue = queues.get(stream);
            int partitionId = queue == null ? -1 : queue.partitionIfIdle();
            if (partitionId >= 0) {
                partitions.set(partitionId);
            }
        }
        GroupStreamView.awaitLatest(node, partitions.stream().toArray());
        return partitions::get;
    }
}
