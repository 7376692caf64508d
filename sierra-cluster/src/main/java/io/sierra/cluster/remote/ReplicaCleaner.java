package io.sierra.cluster.remote;

import io.sierra.cluster.membership.NodeIdentity;
import io.sierra.cluster.membership.ReplicaPlacement;
import io.sierra.cluster.partition.TermIndex;
import io.sierra.cluster.replica.ReplicaManager;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.io.Device;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a node deletes its leftover logs of partitions that have moved to other nodes (rule
 * M7). Storage buckets (groups of partitions that share files) are cleaned one at a time, because
 * each needs temporary disk space. Confined to one thread.
 */
public final class ReplicaCleaner {

    /** Multiplies the delay while more partitions are due to leave, and after a failed attempt. */
    private static final int LONG_DELAY_FACTOR = 60;

    private final StoreEngine store;
    private final Device device;
    private final PartitionMetadataCache known;
    private final ReplicaManager replicas;
    private final long delayNanos;
    private final Map<Integer, Candidates> byBucket = new HashMap<>();

    /**
     * The {@link PartitionMetadataCache#version} at which nothing was left to delete; otherwise -1.
     */
    private long cleanVersion = -1;

    private record Candidates(Set<Integer> partitionIds, long sinceNanos, int attempts) {}

    /** Creates a cleaner that acts once a bucket's moves have been complete for {@code delay}. */
    public ReplicaCleaner(
            StoreEngine store,
            Device device,
            PartitionMetadataCache known,
            ReplicaManager replicas,
            Duration delay) {
        this.store = store;
        this.device = device;
        this.known = known;
        this.replicas = replicas;
        this.delayNanos = delay.toNanos();
        replicas.setDeletedLogFloors(Map.copyOf(known.removedReplicas().deletedLogFloors()));
    }

    /**
     * Starts a removal if one is due. Call after {@link
     * PartitionMetadataCache#expireStaleMetadata}.
     */
    public void startDueRemovals(
            long nowNanos, NodeIdentity self, @Nullable ReplicaPlacement placement) {
        long version = known.version();
        // A node that is leaving the cluster keeps its data, which the operator deletes.
        if (placement == null
                || version == cleanVersion
                || self.isFounding()
                || IntStream.range(0, store.partitioning().partitionCount())
                        .noneMatch(known::isLocalVoter)) {
            return;
        }
        cleanVersion = version;
        boolean isBusy =
                store.buckets().stream()
                        .anyMatch(bucket -> bucket.activePartitionRemoval() != null);
        for (Bucket bucket : store.buckets()) {
            if (bucket.state() instanceof Bucket.Open(BucketStore open)) {
                Map<Integer, TermIndex> due = dueIn(open, nowNanos, self.nodeIndex(), placement);
                if (!isBusy
                        && !due.isEmpty()
                        && known.removedReplicas().save(device, self.clusterId(), due)) {
                    byBucket.computeIfPresent(
                            bucket.bucketId(),
                            (_, last) ->
                                    new Candidates(last.partitionIds, nowNanos, last.attempts + 1));
                    replicas.removeLogs(bucket.bucketId(), due);
                    isBusy = true;
                }
            }
        }
    }

    /** Returns the floors of the logs to delete now, by partition id. */
    private Map<Integer, TermIndex> dueIn(
            BucketStore bucket, long nowNanos, int node, ReplicaPlacement placement) {
        Map<Integer, TermIndex> moved = new TreeMap<>();
        boolean isMoving = false;
        for (int id : store.partitioning().partitionsOf(bucket.bucketId())) {
            if (bucket.hasEvents(id) && !placement.replicasOf(id).contains(node)) {
                cleanVersion = -1;
                TermIndex floor = known.movedTo(id, placement.replicasOf(id));
                // A deposed leader may report less than an earlier deletion relied on.
                if (floor == null
                        || floor.compareTo(
                                        known.removedReplicas()
                                                .deletedLogFloors()
                                                .getOrDefault(id, floor))
                                < 0) {
                    isMoving = true;
                } else {
                    moved.put(id, floor);
                }
            }
        }
        Candidates last = byBucket.get(bucket.bucketId());
        if (last == null || !last.partitionIds.equals(moved.keySet())) {
            byBucket.put(bucket.bucketId(), new Candidates(moved.keySet(), nowNanos, 0));
            return Map.of();
        }
        long longDelays = (long) last.attempts * last.attempts + (isMoving ? 1 : 0);
        return nowNanos - last.sinceNanos
                        >= delayNanos * Math.max(1, LONG_DELAY_FACTOR * longDelays)
                ? moved
                : Map.of();
    }
}
