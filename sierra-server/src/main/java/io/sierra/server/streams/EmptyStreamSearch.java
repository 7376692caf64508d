package io.sierra.server.streams;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.streams.GroupRequest.Take;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;

/**
 * Finds the streams of one {@code XREADGROUP} that have no entry for the consumer, without waking
 * their threads. A stream whose partition has no new events costs no read.
 */
final class EmptyStreamSearch {
    private final Node node;
    private final Map<StreamId, GroupCallBatcher> queues;
    private final Take take;
    private final long nowMillis;

    EmptyStreamSearch(
            Node node, Map<StreamId, GroupCallBatcher> queues, Take take, long nowMillis) {
        this.nowMillis = nowMillis;
        this.node = node;
        this.queues = queues;
        this.take = take;
    }

    /** Returns the indexes of the streams that are certainly empty. Blocks. */
    BitSet in(List<StreamId> streams) {
        IntPredicate isLatest = node.seesLatest() ? _ -> true : awaitLatest(streams);
        BitSet empty = new BitSet();
        for (int i = 0; i < streams.size(); i++) {
            GroupCallBatcher queue = queues.get(streams.get(i));
            empty.set(i, queue != null && queue.pollIfEmpty(take, isLatest, nowMillis));
        }
        return empty;
    }

    /** Asks the leader of each partition once; returns which partitions are now up to date. */
    private IntPredicate awaitLatest(List<StreamId> streams) {
        BitSet partitions = new BitSet();
        for (StreamId stream : streams) {
            GroupCallBatcher queue = queues.get(stream);
            int partitionId = queue == null ? -1 : queue.partitionIfIdle();
            if (partitionId >= 0) {
                partitions.set(partitionId);
            }
        }
        Map<Integer, CompletableFuture<Boolean>> answers = new HashMap<>();
        partitions.stream()
                .forEach(id -> {
                    CompletableFuture<Boolean> answer = new CompletableFuture<>();
                    answers.put(id, answer);
                    node.readIndex(id, (_, failure) -> answer.complete(failure == null));
                });
        answers.forEach((id, answer) -> partitions.set(id, answer.join()));
        return partitions::get;
    }
}
