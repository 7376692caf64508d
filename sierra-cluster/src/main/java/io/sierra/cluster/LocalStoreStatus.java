package io.sierra.cluster;

import io.sierra.cluster.erasure.LocalErasureReporter;
import io.sierra.cluster.node.ClusterNode;
import io.sierra.cluster.node.WritePath;
import io.sierra.cluster.scrub.ScrubStatus;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.NodeErasureStatus;
import io.sierra.cluster.status.NodeStatus;
import io.sierra.cluster.status.StoreStatus;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.age.SegmentAges;
import io.sierra.storage.archive.ArchiveStatus;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.BucketStatus;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.compaction.CompressionStatus;
import io.sierra.storage.deadline.DeadlineService;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.healing.HealingStatus;
import io.sierra.storage.index.IndexStatus;
import io.sierra.storage.io.MappingCache;
import io.sierra.storage.resources.BulkWritePolicy;
import io.sierra.storage.resources.ReplicaCopyProgress;
import io.sierra.storage.write.BackPressureCounts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Collects the status of a {@link LocalNode} from its store, writers and background tasks. */
record LocalStoreStatus(
        Node node,
        NodeOptions options,
        StoreEngine store,
        WritePath writePath,
        @Nullable ClusterNode cluster,
        NodeMaintenance maintenance,
        SegmentAges ages,
        long recoveryMillis)
        implements StoreStatus {
    @Override
    public Path dataDirectory() {
        return Path.of(store.directory());
    }

    @Override
    public @Nullable Failure localFailureOf(int partitionId) {
        return store.failureOf(partitionId) instanceof Failure.PartitionFailed failed
                ? failed
                : node.failureOf(partitionId);
    }

    @Override
    public BackPressureCounts backPressureCounts() {
        BackPressureCounts total = new BackPressureCounts();
        store.buckets().forEach(bucket -> total.add(bucket.backPressureCounts()));
        return total;
    }

    @Override
    public void onSync(LongConsumer listener) {
        store.buckets().forEach(bucket -> bucket.setSyncListener(listener));
    }

    @Override
    public CompressionStatus compressionStatus() {
        return store.compressionStatus();
    }

    @Override
    public ArchiveStatus archiveStatus() {
        return maintenance.archiveStatus();
    }

    @Override
    public ScrubStatus scrubStatus() {
        return maintenance.scrubStatus();
    }

    @Override
    public HealingStatus healingStatus() {
        return store.healingStatus();
    }

    @Override
    public ReplicaCopyProgress.Reading replicaCopyProgress() {
        return store.diskSpaceGate().replicaCopyProgress().read();
    }

    @Override
    public boolean isDiskFull() {
        return store.buckets().stream()
                        .anyMatch(bucket ->
                                bucket.state() instanceof Bucket.Open open
                                        && open.store().readOnlyReason() != null)
                || store.diskSpaceGate().decide(/* lengthBytes= */ 0)
                        == BulkWritePolicy.Decision.FULL;
    }

    @Override
    public DeadlineService deadlineService() {
        return writePath.deadlineService();
    }

    // ---- Erasure and retention

    @Override
    public EraseStatus eraseStatus() {
        return store.eraseStatus(/* streamId= */ null);
    }

    @Override
    public List<NodeErasureStatus> eraseStatusByNode(@Nullable StreamId streamId) {
        if (cluster != null) {
            return cluster.eraseStatusByNode(streamId);
        }
        try {
            return List.of(
                    new NodeErasureStatus(
                            0,
                            LocalErasureReporter.erasureStatus(store, streamId),
                            /* problem= */ ""));
        } catch (IOException e) {
            return List.of(NodeErasureStatus.unknown(0, e));
        }
    }

    @Override
    public long eraseDelayMillis() {
        return options.store().eraseDelayMillis();
    }

    @Override
    public boolean hasTooManyTombstones(int partitionId) {
        return store.buckets().get(store.partitioning().bucketOf(partitionId)).state()
                        instanceof Bucket.Open(BucketStore open)
                && open.hasTooManyTombstones();
    }

    @Override
    public boolean hasRoomForBulkDeletion(int partitionId) {
        return store.buckets().get(store.partitioning().bucketOf(partitionId)).state()
                        instanceof Bucket.Open(BucketStore open)
                && open.hasRoomForBulkDeletion();
    }

    @Override
    public SegmentAges segmentAges() {
        return ages;
    }

    @Override
    public long endSequenceOlderThan(int partitionId, Duration age) throws IOException {
        long end =
                cluster == null
                        ? ages.endSequenceOlderThan(partitionId, age)
                        : cluster.controlService().endSequenceOlderThan(partitionId, age);
        return Math.min(end, node.reader().watermark(partitionId));
    }

    @Override
    public Map<Integer, Long> clockJumpMillisByNode() {
        Map<Integer, Long> jumps = new TreeMap<>();
        jumps.put(
                cluster == null ? -1 : cluster.nodeIndex(), ages.clockJumpDetector().jumpMillis());
        if (cluster != null) {
            for (ClusterStatus.Member member : cluster.status().nodes()) {
                if (member.isUp() && member.index() != cluster.nodeIndex()) {
                    jumps.put(
                            member.index(),
                            cluster.controlService().fetchClockJumpMillis(member.index()));
                }
            }
        }
        jumps.values().removeIf(millis -> millis == 0);
        return jumps;
    }

    // ---- Buckets and indexes

    @Override
    public NodeStatus summary() {
        List<NodeStatus.BucketStatus> statuses = new ArrayList<>();
        for (int id = 0; id < store.partitioning().bucketCount(); id++) {
            statuses.add(statusOf(id));
        }
        List<Long> watermarks = new ArrayList<>();
        for (int id = 0; id < store.partitioning().partitionCount(); id++) {
            watermarks.add(node.reader().watermark(id));
        }
        return new NodeStatus(
                store.directory(),
                options.syncPolicy().name().toLowerCase(Locale.ROOT),
                recoveryMillis,
                statuses,
                watermarks,
                mappings(),
                rebuild(),
                indexes());
    }

    private NodeStatus.Indexes indexes() {
        int pendingSeals = 0;
        int files = 0;
        long rebuilds = 0;
        boolean areMergesLate = false;
        String lastError = "";
        for (Bucket bucket : store.buckets()) {
            if (bucket.state() instanceof Bucket.Open(BucketStore open)) {
                IndexStatus index = open.status().index();
                pendingSeals += index.pendingSeals();
                files += index.parts() + index.segmentTables() + index.runs();
                areMergesLate |= index.areMergesLate();
                rebuilds += index.rebuilds();
                if (lastError.isEmpty() && index.lastError() != null) {
                    lastError = "bucket " + bucket.bucketId() + ": " + index.lastError();
                }
            }
        }
        return new NodeStatus.Indexes(pendingSeals, files, rebuilds, lastError, areMergesLate);
    }

    /** Returns the index rebuild progress of the buckets that were loading at startup. */
    private NodeStatus.IndexRebuild rebuild() {
        int loading = 0;
        int failed = 0;
        long readBytes = 0;
        long plannedBytes = 0;
        for (Bucket bucket : store.buckets()) {
            switch (bucket.state()) {
                case Bucket.Loading _ -> loading++;
                case Bucket.Failed _ -> failed++;
                case Bucket.Open _ -> {}
            }
            readBytes += bucket.loadingProgress().readBytes();
            plannedBytes += bucket.loadingProgress().plannedBytes();
        }
        String state = failed > 0 ? "failed" : loading > 0 ? "running" : "off";
        return new NodeStatus.IndexRebuild(state, loading + failed, readBytes, plannedBytes);
    }

    private NodeStatus.Mappings mappings() {
        MappingCache.Counters counters = store.mappingCounters();
        return new NodeStatus.Mappings(
                counters.mappings(),
                options.store().maxMappings(),
                counters.mappedBytes(),
                counters.evictions());
    }

    private NodeStatus.BucketStatus statusOf(int bucketId) {
        return switch (store.buckets().get(bucketId).state()) {
            case Bucket.Open(BucketStore bucket) -> statusOf(bucket.status());
            case Bucket.Loading loading ->
                    notOpen(
                            bucketId,
                            "loading",
                            "missing indexes are being rebuilt, "
                                    + loading.percentComplete()
                                    + " % done");
            case Bucket.Failed(String reason) -> notOpen(bucketId, "failed", reason);
        };
    }

    private NodeStatus.BucketStatus notOpen(int bucketId, String state, String reason) {
        int segments = store.buckets().get(bucketId).recoveredSegmentCount();
        return new NodeStatus.BucketStatus(
                bucketId, state, reason, recoveryOf(bucketId), segments, 0, 0, 0, 0);
    }

    private String recoveryOf(int bucketId) {
        List<String> findings = store.recoveryFindings(bucketId);
        return findings.isEmpty() ? "clean" : String.join("; ", findings);
    }

    private NodeStatus.BucketStatus statusOf(BucketStatus status) {
        String failure = status.failure();
        String readOnly = status.readOnly();
        String state = failure != null ? "failed" : readOnly != null ? "read-only" : "writable";
        return new NodeStatus.BucketStatus(
                status.bucketId(),
                state,
                failure != null ? failure : readOnly != null ? readOnly : "",
                recoveryOf(status.bucketId()),
                status.segments(),
                status.openSegmentBytes(),
                status.syncs(),
                status.writtenBytes(),
                writePath.queuedAppendCount(status.bucketId()));
    }
}
