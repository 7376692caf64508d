package io.sierra.cluster.erasure;

import io.sierra.cluster.remote.ControlService;
import io.sierra.cluster.remote.MovedPartitionEraser;
import io.sierra.cluster.remote.RemoteReadManager;
import io.sierra.cluster.status.NodeErasureStatus;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.meta.FormatFeatures;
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
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Collects from all nodes how far they have got in removing erased event data from their files. A
 * node reports only after it has seen every tombstone (erasure record) that affects its files: from
 * its own log where it is a voter, and from other nodes for its former replicas. Thread-safe.
 */
public final class ClusterErasureReporter {
    private final StoreEngine store;
    private final RemoteReadManager remote;
    private final ControlService control;
    private final MovedPartitionEraser formerReplicas;
    private final IntFunction<CompletableFuture<Long>> latestEnd;
    private final IntFunction<@Nullable String> stall;
    private final BooleanSupplier isCloning;

    /**
     * Last thread started by {@link #fetchTombstonesForFormerReplicas}; only that method's caller
     * uses it.
     */
    private @Nullable Thread fetchThread;

    /**
     * Creates the reporter of a node.
     *
     * @param latestEnd performs a read-index request for a partition
     * @param stall returns why replication of a partition to this node is stalled, or null
     */
    public ClusterErasureReporter(
            StoreEngine store,
            RemoteReadManager remote,
            ControlService control,
            IntFunction<CompletableFuture<Long>> latestEnd,
            IntFunction<@Nullable String> stall,
            BooleanSupplier isCloning) {
        this.store = store;
        this.remote = remote;
        this.control = control;
        this.formerReplicas = new MovedPartitionEraser(store, remote);
        this.latestEnd = latestEnd;
        this.stall = stall;
        this.isCloning = isCloning;
    }

    /** Fetches tombstones for former replicas in the background. Call from one thread only. */
    public void fetchTombstonesForFormerReplicas() {
        boolean isFetching = fetchThread != null && fetchThread.isAlive();
        if (!isFetching && FormatFeatures.hasTombstones(store.features())) {
            fetchThread = Thread.startVirtualThread(formerReplicas::fetchAndApplyTombstones);
        }
    }

    /** See {@code StoreStatus.eraseStatusByNode}. */
    public List<NodeErasureStatus> collectErasureStatus(
            List<Integer> nodes, @Nullable StreamId streamId) {
        List<Long> ends;
        try {
            ends = List.copyOf(readIndex(partitions()).values());
        } catch (IOException e) {
            return nodes.stream().map(node -> NodeErasureStatus.unknown(node, e)).toList();
        }
        List<NodeErasureStatus> all = new ArrayList<>();
        for (int node : nodes) {
            try {
                all.add(
                        new NodeErasureStatus(
                                node,
                                control.fetchEraseStatus(node, ends, streamId),
                                /* problem= */ ""));
            } catch (IOException e) {
                all.add(NodeErasureStatus.unknown(node, e));
            }
        }
        return all;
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
    public EraseStatus localEraseStatus(Map<Integer, Long> ends, @Nullable StreamId streamId)
            throws IOException {
        if (isCloning.getAsBoolean()) {
            throw new IOException(
                    "that node is cloning files, which it compacts after the clone is complete");
        }
        for (Map.Entry<Integer, Long> end : ends.entrySet()) {
            int id = end.getKey();
            if (store.reader().watermark(id) < end.getValue()
                    || remote.metadataCache().hasDiverged(id)) {
                throw new IOException(whyIncomplete(id));
            }
            formerReplicas.applyLostTombstones(id);
        }
        IntStream left =
                partitions().filter(id -> !ends.containsKey(id) && formerReplicas.hasEvents(id));
        for (Map.Entry<Integer, Long> end : readIndex(left).entrySet()) {
            formerReplicas.fetchAndApplyTombstones(end.getKey(), end.getValue());
        }
        return LocalErasureReporter.erasureStatus(store, streamId);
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
