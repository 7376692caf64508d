package io.sierra.server.streams;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.streams.GroupRequest.Take;
import java.io.IOException;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;
import java.util.function.Predicate;

/**
 * Finds the streams of one {@code XREADGROUP} that have no entry for the consumer, without waking
 * their threads. A stream whose partition has no new events costs no read.
 */
final class EmptyStreamSearch {
    private final Node node;
    private final Map<StreamId, GroupCallBatcher> queues;
    private final Take take;

    EmptyStreamSearch(Node node, Map<StreamId, GroupCallBatcher> queues, Take take) {
        this.node = node;
        this.queues = queues;
        this.take = take;
    }

    /** Returns the indexes of the streams that are certainly empty. Blocks. */
    BitSet in(List<StreamId> streams) {
        IntPredicate isLatest = node.seesLatest() ? _ -> true : awaitLatest(streams);
        BitSet empty = new BitSet();
        for (int i = 0; i < streams.size(); i++) {
            empty.set(
                    i,
                    borrow(
                            streams.get(i),
                            groups ->
                                    isLatest.test(groups.stream().partitionId())
                                            && isEmpty(groups)));
        }
        return empty;
    }

    /** Asks the leader of each partition once; returns which partitions are now up to date. */
    private IntPredicate awaitLatest(List<StreamId> streams) {
        BitSet partitions = new BitSet();
        for (StreamId stream : streams) {
            var _ =
                    borrow(
                            stream,
                            groups -> {
                                partitions.set(groups.stream().partitionId());
                                return true;
                            });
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

    private boolean borrow(StreamId stream, Predicate<StoredGroups> action) {
        GroupCallBatcher queue = queues.get(stream);
        return queue != null && queue.borrow(action);
    }

    private boolean isEmpty(StoredGroups groups) {
        try {
            if (!groups.isCurrent()) {
                return false;
            }
        } catch (IOException | RuntimeException _) {
            return false; // the stream's thread meets the same problem, and reports it
        }
        Round round = new Round(groups);
        StreamGroup group = groups.group(take.group());
        if (group == null
                || !group.consumers().containsKey(take.consumer())
                || round.hasEntryFor(take)) {
            return false;
        }
        groups.onPoll(take.group(), take.consumer(), round.nowMillis());
        return true;
    }
}
