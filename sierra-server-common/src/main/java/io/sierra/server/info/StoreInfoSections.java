package io.sierra.server.info;

import io.sierra.cluster.Node;
import io.sierra.cluster.scrub.ScrubStatus;
import io.sierra.cluster.status.NodeStatus;
import io.sierra.cluster.status.NodeStatus.BucketStatus;
import io.sierra.cluster.status.NodeStatus.IndexRebuild;
import io.sierra.cluster.status.NodeStatus.Indexes;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.state.KnownPartitionEndsCheck;
import io.sierra.storage.age.SegmentAges;
import io.sierra.storage.archive.ArchiveStatus;
import io.sierra.storage.compaction.CompressionStatus;
import io.sierra.storage.deadline.DeadlineService;
import io.sierra.storage.deadline.DeadlineStatus;
import io.sierra.storage.healing.HealingStatus;
import io.sierra.storage.meta.BackupKind;
import io.sierra.storage.meta.BackupTimestampFiles;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.read.SequenceJumps;
import java.io.File;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Writes the INFO sections Persistence, Replication, Partitions and Keyspace. */
record StoreInfoSections(ServerFacts facts, Node node, StreamCountCache streams) {

    /**
     * Writes {@code loading} first, because some parsers take the first line that contains that
     * word. It stays 0 while a bucket loads, because clients would otherwise wait although the
     * other buckets are available.
     */
    void persistence(InfoWriter out) {
        NodeStatus status = node.storeStatus().summary();
        out.field("loading", 0);
        out.field("async_loading", 0);
        out.field("rdb_bgsave_in_progress", 0);
        out.field("aof_enabled", 1);
        out.field("aof_rewrite_in_progress", 0);
        out.field("aof_last_write_status", allWritable(status) ? "ok" : "err");
        out.field("sync_policy", status.syncPolicy());
        out.field("recovery_millis", status.recoveryMillis());
        out.field("recovery", recovery(status));
        out.field("data_directory", status.directory());
        out.field("partition_key_rule", node.keyRule().name().toLowerCase(Locale.ROOT));
        out.field("events", Math.max(0, sequenceCount() - streams.lastAbsent()));
        out.field("partitions_failed", failedPartitions());
        out.field(
                "partitions_unreachable",
                KnownPartitionEndsCheck.partitionsWithUnknownEnd(node).count());
        disk(out, status);
        deadlines(out);
        scrub(out);
        healing(out, node.storeStatus().healingStatus());
        backups(out, new BackupTimestampFiles(Path.of(status.directory())));
        out.field("erase_delay_ms", node.storeStatus().eraseDelayMillis());
        out.field("retention_enabled", node.features().contains(FormatFeatures.EXPIRED) ? 1 : 0);
        SegmentAges ages = node.storeStatus().segmentAges();
        out.field(
                "retention_clock_jump_ms",
                ages == null ? 0 : ages.clockJumpDetector().jumpMillis());
        RestoreStatus.write(out, node.restoreState());
        compression(out, node.storeStatus().compressionStatus());
        archive(out, node.storeStatus().archiveStatus());
        rebuild(out, status.rebuild());
        indexes(out, status.indexes());
        out.field("mapped_files", status.mappings().files());
        out.field("mapped_files_max", status.mappings().maxFiles());
        out.field("mapped_files_bytes", status.mappings().bytes());
        out.field("mapped_files_evicted", status.mappings().evictions());
        for (BucketStatus bucket : status.buckets()) {
            out.field("bucket_" + bucket.bucketId(), describe(bucket));
        }
    }

    /** Omits the fields if the data directory is missing. */
    private static void disk(InfoWriter out, NodeStatus status) {
        File disk = new File(status.directory(), StoreMetadata.PATH);
        if (disk.getTotalSpace() > 0) {
            out.field("disk_free_bytes", disk.getUsableSpace());
            out.field("disk_size_bytes", disk.getTotalSpace());
        }
    }

    private static void healing(InfoWriter out, HealingStatus healing) {
        out.field("healed_segments", healing.healedSegments());
        out.field("healing_problems", healing.problems().size());
    }

    private void deadlines(InfoWriter out) {
        DeadlineService deadlines = node.storeStatus().deadlineService();
        DeadlineStatus status = deadlines == null ? DeadlineStatus.NONE : deadlines.status();
        out.field("deadlines_pending", status.pending());
        out.field("deadlines_overdue_ms", status.overdueMillis());
    }

    private long failedPartitions() {
        return IntStream.range(0, node.partitioning().partitionCount())
                .filter(id ->
                        node.storeStatus().localFailureOf(id) instanceof Failure.PartitionFailed)
                .count();
    }

    private void scrub(InfoWriter out) {
        ScrubStatus scrub = node.storeStatus().scrubStatus();
        out.field("scrub_state", scrub.state());
        out.field("scrub_read_bytes", scrub.readBytes());
        out.field("scrub_planned_bytes", scrub.plannedBytes());
        out.field("scrub_passes", scrub.passes());
        out.field("scrub_last_end_time", scrub.lastEndMillis() / 1_000);
        out.field("scrub_findings", scrub.findings());
        out.field("scrub_last_finding", scrub.lastFinding());
    }

    private static void backups(InfoWriter out, BackupTimestampFiles times) {
        out.field(
                "last_backup_time", times.lastBackupTime().map(Instant::getEpochSecond).orElse(0L));
        for (BackupKind kind : BackupKind.values()) {
            times.lastBackupTime(kind)
                    .ifPresent(time ->
                            out.field("backup_time_" + kind.label(), time.getEpochSecond()));
        }
        if (times.lastBackupTime(BackupKind.CONTINUOUS).isPresent()) {
            out.field("backup_interval_ms", times.continuousBackupInterval().toMillis());
        }
    }

    private static void compression(InfoWriter out, CompressionStatus status) {
        out.field("compression_segments", status.compressedSegments());
        out.field("compression_stored_bytes", status.storedBytes());
        out.field("compression_logical_bytes", status.logicalBytes());
        out.field("compression_pending_segments", status.pendingSegments());
        out.field("compression_last_error", status.problem());
    }

    private static void archive(InfoWriter out, ArchiveStatus archive) {
        out.field("archive_state", archive.state());
        if (archive.isUsed()) {
            out.field("archive_directory", archive.directory());
            out.field("archive_segments", archive.archivedSegments());
            out.field("archive_bytes", archive.archivedBytes());
            out.field("archive_local_segments", archive.localSegments());
            out.field("archive_local_bytes", archive.localBytes());
            out.field("archive_due_segments", archive.dueSegments());
            out.field("archive_last_error", archive.problem());
        }
    }

    private static void rebuild(InfoWriter out, IndexRebuild rebuild) {
        out.field("index_rebuild_state", rebuild.state());
        out.field("index_rebuild_buckets", rebuild.buckets());
        out.field("index_rebuild_read_bytes", rebuild.readBytes());
        out.field("index_rebuild_planned_bytes", rebuild.plannedBytes());
    }

    private static void indexes(InfoWriter out, Indexes indexes) {
        out.field("index_pending_seals", indexes.pendingSeals());
        out.field("index_files", indexes.files());
        out.field("index_merges_lag", indexes.areMergesLate() ? 1 : 0);
        out.field("index_rebuilds", indexes.rebuilds());
        out.field("index_last_error", indexes.lastError());
    }

    void replication(InfoWriter out) {
        out.field("role", "master");
        out.field("connected_slaves", 0);
        out.field("master_replid", facts.runId());
        out.field("master_repl_offset", sequenceCount());
    }

    void partitions(InfoWriter out) {
        for (int partition : node.partitionIds()) {
            out.field(
                    "partition_" + partition,
                    "events=" + sequenceCount(partition) + stateOf(partition));
        }
    }

    private long sequenceCount() {
        return Arrays.stream(node.partitionIds()).mapToLong(this::sequenceCount).sum();
    }

    /** Omits the jumps, and returns 0 until they are known. */
    private long sequenceCount(int partition) {
        long watermark = node.reader().watermark(partition);
        SequenceJumps jumps = node.reader().cachedJumps(partition);
        return jumps == null ? 0 : jumps.forCounts().countSequencesBefore(watermark);
    }

    private String stateOf(int partition) {
        return switch (node.storeStatus().localFailureOf(partition)) {
            case null -> "";
            case Failure.PartitionLoading _ -> ",state=loading";
            case Failure.PartitionFailed(_, String reason) -> ",state=failed,reason=" + reason;
            case Failure _ -> ",state=failed";
        };
    }

    /** Omits the database line if there are no streams, as Redis does. */
    void keyspace(InfoWriter out) {
        long keys = streams.last();
        if (keys > 0) {
            out.field("db0", "keys=" + keys + ",expires=0,avg_ttl=0");
        }
    }

    private static boolean allWritable(NodeStatus status) {
        return status.buckets().stream()
                .allMatch(b -> b.state().equals("writable") || b.state().equals("loading"));
    }

    private static String recovery(NodeStatus status) {
        String found =
                status.buckets().stream()
                        .filter(b -> !b.recovery().equals("clean"))
                        .map(b -> "bucket " + b.bucketId() + " " + b.recovery())
                        .collect(Collectors.joining("; "));
        return found.isEmpty() ? "clean" : found;
    }

    private static String describe(BucketStatus bucket) {
        return "state="
                + bucket.state()
                + ",segments="
                + bucket.segments()
                + ",open_segment_bytes="
                + bucket.openSegmentLengthBytes()
                + ",syncs="
                + bucket.syncs()
                + ",written_bytes="
                + bucket.writtenBytes()
                + ",queued="
                + bucket.queued()
                + ",recovery="
                + bucket.recovery()
                + (bucket.reason().isEmpty() ? "" : ",reason=" + bucket.reason());
    }
}
