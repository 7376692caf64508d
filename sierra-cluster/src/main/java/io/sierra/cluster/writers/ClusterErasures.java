package io.sierra.cluster.writers;

import io.sierra.cluster.Node;
import io.sierra.cluster.NodeErasures;
import io.sierra.cluster.remote.FormerReplicas;
import io.sierra.cluster.remote.RemotePartitions;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.EventStore;
import io.sierra.storage.Features;
import io.sierra.storage.bucket.EraseStatus;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Finds out how far the nodes of a cluster have carried out erasures. A node tells only once it has
 * heard of all orders that concern its files, whoever asks: from its logs where it is a voter, and
 * from other nodes for the copies that it has besides. Any thread.
 */
final class ClusterErasures {
    private final EventStore store;
    private final RemotePartitions remote;
    private final FormerReplicas leftCopies;
    private final IntFunction<CompletableFuture<Long>> latestEnd;
    private final IntFunction<@Nullable String> stall;

    /** Last thread that has asked others; belongs to the caller of {@link #followLeftCopies}. */
    private @Nullable Thread following;

    /**
     * Answers for this store from now on.
     *
     * @param latestEnd of a partition, on any node
     * @param stall reason why a partition gets no new events here, or null
     */
    ClusterErasures(
            EventStore store,
            RemotePartitions remote,
            IntFunction<CompletableFuture<Long>> latestEnd,
            IntFunction<@Nullable String> stall) {
        this.store = store;
        this.remote = remote;
        this.leftCopies = new FormerReplicas(store, remote);
        this.latestEnd = latestEnd;
        this.stall = stall;
        remote.answerErasuresBy(this::here);
    }

    /**
     * Asks others for the erasures of partitions that have left this node. Never blocks; one thread
     * only.
     */
    void followLeftCopies() {
        boolean isFollowing = following != null && following.isAlive();
        if (!isFollowing && Features.hasOrders(store.features())) {
            following = Thread.startVirtualThread(leftCopies::followErasures);
        }
    }

    /** See {@link Node#erasures}. */
    List<NodeErasures> on(List<Integer> nodes, @Nullable StreamId streamId) {
        List<Long> ends;
        try {
            ends = List.copyOf(latestEnds(partitions()).values());
        } catch (IOException e) {
            return nodes.stream().map(node -> NodeErasures.unknown(node, e)).toList();
        }
        List<NodeErasures> all = new ArrayList<>();
        for (int node : nodes) {
            try {
                all.add(
                        new NodeErasures(
                                node, remote.erasuresOn(node, ends, streamId), /* problem= */ ""));
            } catch (IOException e) {
                all.add(NodeErasures.unknown(node, e));
            }
        }
        return all;
    }

    private IntStream partitions() {
        return IntStream.range(0, store.partitioning().partitionCount());
    }

    private SortedMap<Integer, Long> latestEnds(IntStream partitions) throws IOException {
        Map<Integer, CompletableFuture<Long>> asked = new HashMap<>();
        partitions.forEach(id -> asked.put(id, latestEnd.apply(id)));
        SortedMap<Integer, Long> ends = new TreeMap<>();
        try {
            asked.forEach((id, end) -> ends.put(id, end.join()));
        } catch (CompletionException e) {
            throw new IOException(e.getCause() == null ? "" : e.getCause().getMessage(), e);
        }
        return ends;
    }

    /**
     * Status of this node.
     *
     * @param ends of the partitions whose voter it is, as far as the node knows that asks
     */
    private EraseStatus here(Map<Integer, Long> ends, @Nullable StreamId streamId)
            throws IOException {
        for (Map.Entry<Integer, Long> end : ends.entrySet()) {
            int id = end.getKey();
            if (store.reader().watermark(id) < end.getValue() || remote.known().isInConflict(id)) {
                throw new IOException(whyIncomplete(id));
            }
        }
        IntStream left = partitions().filter(id -> !ends.containsKey(id) && leftCopies.has(id));
        for (Map.Entry<Integer, Long> end : latestEnds(left).entrySet()) {
            leftCopies.followErasures(end.getKey(), end.getValue());
        }
        return OwnErasures.of(store, streamId);
    }

    private String whyIncomplete(int partitionId) {
        String failure = OwnErasures.outOfService(store, partitionId);
        if (failure != null) {
            return failure;
        }
        String reason = stall.apply(partitionId);
        return "partition %d has not caught up on that node%s"
                .formatted(partitionId, reason == null ? "" : ": " + reason);
    }
}
