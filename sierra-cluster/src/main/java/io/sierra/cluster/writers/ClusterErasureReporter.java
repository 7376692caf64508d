package io.sierra.cluster.writers;

import io.sierra.cluster.Node;
import io.sierra.cluster.NodeErasures;
import io.sierra.cluster.membership.Protocol;
import io.sierra.cluster.remote.FormerReplicas;
import io.sierra.cluster.remote.RemotePartitions;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.internal.Internal;
import io.sierra.storage.EventStore;
import io.sierra.storage.Features;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.internal.SnapshotStreamNaming;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Collects the progress of erasures from all nodes. A node reports only after it has seen every
 * tombstone that affects its files: from its own log where it is a voter, and from other nodes for
 * its former replicas. Thread-safe.
 */
@Internal
public final class ClusterErasureReporter {
    private final EventStore store;
    private final RemotePartitions remote;
    private final FormerReplicas formerReplicas;
    private final IntFunction<CompletableFuture<Long>> latestEnd;
    private final IntFunction<@Nullable String> stall;
    private final IntSupplier commonProtocol;
    private final BooleanSupplier isCloning;

    /** Last thread started by {@link #followLeftCopies}; only that method's caller uses it. */
    private @Nullable Thread fetchThread;

    /**
     * Registers this store to answer progress requests from other nodes.
     *
     * @param latestEnd performs a read-index request for a partition
     * @param stall returns why replication of a partition to this node is stalled, or null
     */
    ClusterErasureReporter(
            EventStore store,
            RemotePartitions remote,
            IntFunction<CompletableFuture<Long>> latestEnd,
            IntFunction<@Nullable String> stall,
            IntSupplier commonProtocol,
            BooleanSupplier isCloning) {
        this.store = store;
        this.remote = remote;
        this.formerReplicas = new FormerReplicas(store, remote);
        this.latestEnd = latestEnd;
        this.stall = stall;
        this.commonProtocol = commonProtocol;
        this.isCloning = isCloning;
        remote.answerErasuresBy(this::localStatus);
    }

    /** Fetches tombstones for former replicas in the background. Call from one thread only. */
    public void followLeftCopies() {
        boolean isFetching = fetchThread != null && fetchThread.isAlive();
        if (!isFetching && Features.hasOrders(store.features())) {
            fetchThread = Thread.startVirtualThread(formerReplicas::followErasures);
        }
    }

    /** See {@link Node#erasures}. */
    List<NodeErasures> on(List<Integer> nodes, @Nullable StreamId streamId) {
        List<Long> ends;
        try {
            ends = List.copyOf(readIndex(partitions()).values());
        } catch (IOException e) {
            return nodes.stream().map(node -> NodeErasures.unknown(node, e)).toList();
        }
        List<NodeErasures> all = new ArrayList<>();
        for (int node : nodes) {
            try {
                all.add(new NodeErasures(node, statusOf(node, ends, streamId), /* problem= */ ""));
            } catch (IOException e) {
                all.add(NodeErasures.unknown(node, e));
            }
        }
        return all;
    }

    /** Asks separately about the snapshots if the node may run a release that omits them. */
    private EraseStatus statusOf(int node, List<Long> ends, @Nullable StreamId streamId)
            throws IOException {
        EraseStatus status = remote.erasuresOn(node, ends, streamId);
        StreamId snapshots = streamId == null ? null : SnapshotStreamNaming.of(streamId);
        return status.waiting() == 0
                        && snapshots != null
                        && commonProtocol.getAsInt() < Protocol.WITH_SNAPSHOT_PROGRESS
                ? remote.erasuresOn(node, ends, snapshots)
                : status;
    }

    private IntStream partitions() {
        return IntStream.range(0, store.partitioning().partitionCount());
    }

    private SortedMap<Integer, Long> readIndex(IntStream partitions) throws IOException {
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

    /** Returns local erasure progress, once the voted partitions have reached {@code ends}. */
    private EraseStatus localStatus(Map<Integer, Long> ends, @Nullable StreamId streamId)
            throws IOException {
        if (isCloning.getAsBoolean()) {
            throw new IOException(
                    "that node is cloning files, which it compacts after the clone is complete");
        }
        for (Map.Entry<Integer, Long> end : ends.entrySet()) {
            int id = end.getKey();
            if (store.reader().watermark(id) < end.getValue() || remote.known().isInConflict(id)) {
                throw new IOException(whyIncomplete(id));
            }
            formerReplicas.applyLostTombstones(id);
        }
        IntStream left = partitions().filter(id -> !ends.containsKey(id) && formerReplicas.has(id));
        for (Map.Entry<Integer, Long> end : readIndex(left).entrySet()) {
            formerReplicas.followErasures(end.getKey(), end.getValue());
        }
        return LocalErasureReporter.of(store, streamId);
    }

    private String whyIncomplete(int partitionId) {
        String failure = LocalErasureReporter.offlineReason(store, partitionId);
        if (failure != null) {
            return failure;
        }
        String reason = stall.apply(partitionId);
        return "partition %d has not caught up on that node%s"
                .formatted(partitionId, reason == null ? "" : ": " + reason);
    }
}
