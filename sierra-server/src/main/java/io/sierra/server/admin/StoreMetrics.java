package io.sierra.server.admin;

import io.prometheus.metrics.core.metrics.Histogram;
import io.sierra.cluster.Node;
import io.sierra.cluster.scrub.ScrubStatus;
import io.sierra.cluster.status.NodeStatus;
import io.sierra.cluster.status.NodeStatus.BucketStatus;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.info.CommittedEventCounter;
import io.sierra.storage.age.SegmentAges;
import io.sierra.storage.archive.ArchiveStatus;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.compaction.CompressionStatus;
import io.sierra.storage.healing.HealingStatus;
import io.sierra.storage.meta.BackupKind;
import io.sierra.storage.meta.BackupTimestampFiles;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.write.BackPressureCounts;
import java.io.File;
import java.nio.file.Path;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Exports the metrics of stored data, disk writes and corruption. */
final class StoreMetrics {
    private StoreMetrics() {}

    /** Returns a histogram that observes the node's log syncs from now on. */
    static Histogram observeSyncs(Node node) {
        Histogram durations =
                Histogram.builder()
                        .name(MetricFamilyBuilder.PREFIX + "sync_duration_seconds")
                        .help("Duration of log syncs (fsync).")
                        .classicOnly()
                        .classicUpperBounds(LatencyHistogramBuckets.upperBounds())
                        .withoutExemplars()
                        .build();
        node.storeStatus()
                .onSync(nanos -> durations.observe(LatencyHistogramBuckets.seconds(nanos)));
        return durations;
    }

    static void addTo(MetricFamilyBuilder out, Node node, CommittedEventCounter events) {
        NodeStatus status = node.storeStatus().summary();
        events.count()
                .ifPresent(count ->
                        out.counter(
                                "events",
                                "Number of records committed to all partitions, for rates. Unlike"
                                        + " ECOUNT, includes deadline records and expired events.",
                                count));
        out.gauges(
                "partitions",
                "Number of partitions in each state on this node: ok, loading, failed (offline) or"
                        + " unreachable.",
                "state",
                partitions(node));
        buckets(out, status);
        backPressure(out, node.storeStatus().backPressureCounts());
        disk(out, status);
        indexes(out, status);
        scrub(out, node.storeStatus().scrubStatus());
        healing(out, node.storeStatus().healingStatus());
        backup(out, status);
        erasures(out, node);
        compression(out, node.storeStatus().compressionStatus());
        archive(out, node.storeStatus().archiveStatus());
        SegmentAges ages = node.storeStatus().segmentAges();
        out.gauge(
                "retention_clock_in_doubt",
                "1 while DAYS and IDLE policies are paused until an operator confirms the clock,"
                        + " otherwise 0.",
                ages == null || ages.clockJumpDetector().jumpMillis() == 0 ? 0 : 1);
    }

    private static void backPressure(MetricFamilyBuilder out, BackPressureCounts counts) {
        Map<String, Long> byCause = new LinkedHashMap<>();
        for (BackPressureCounts.Cause cause : BackPressureCounts.Cause.values()) {
            byCause.put(cause.name().toLowerCase(Locale.ROOT), counts.get(cause));
        }
        out.counters(
                "appends_backpressure",
                "Number of appends that this node rejected with MAILBOXFULL because of a backlog.",
                "cause",
                byCause);
    }

    private static void compression(MetricFamilyBuilder out, CompressionStatus status) {
        out.gauge(
                "compression_stored_bytes",
                "Size of the compressed segments in the data directory.",
                status.storedBytes());
        out.gauge(
                "compression_logical_bytes",
                "Original size of the compressed segments in the data directory.",
                status.logicalBytes());
        out.gauge(
                "compression_pending_segments",
                "Number of segments that are waiting to be compressed.",
                status.pendingSegments());
        out.gauge(
                "compression_blocked",
                "1 while an error or another node blocks compression, otherwise 0.",
                status.problem().isEmpty() ? 0 : 1);
    }

    private static void archive(MetricFamilyBuilder out, ArchiveStatus archive) {
        out.gauge(
                "archive_failing",
                "1 while cold storage is unavailable, unresponsive, missing a file or unable to"
                        + " accept a segment, otherwise 0.",
                archive.problem().isEmpty() ? 0 : 1);

        out.gauge(
                "archive_bytes", "Size of the segments in cold storage.", archive.archivedBytes());
        out.gauge(
                "archive_local_bytes",
                "Size of the segments in the data directory. 0 if cold storage is disabled.",
                archive.localBytes());
        out.gauge(
                "archive_due_segments",
                "Number of segments that are old enough for cold storage and have not moved yet.",
                archive.dueSegments());
    }

    private static void backup(MetricFamilyBuilder out, NodeStatus status) {
        BackupTimestampFiles times = new BackupTimestampFiles(Path.of(status.directory()));
        out.gauge(
                "last_backup_timestamp_seconds",
                "Unix time at which the last successful backup of this node completed, or the"
                    + " recovery point of a continuous backup through this node. 0 if no backup is"
                    + " known.",
                times.lastBackupTime().map(Instant::getEpochSecond).orElse(0L));
        out.gauges(
                "backup_timestamp_seconds",
                "Unix time of the last successful backup of each kind through this node:"
                        + " continuous, address or dir. Absent if the kind is unused or retired.",
                "kind",
                secondsByKind(times::lastBackupTime));
        out.gauges(
                "backup_retired_timestamp_seconds",
                "Unix time of the last ECUT RETIRE of each kind on this node.",
                "kind",
                secondsByKind(times::lastRetirementTime));
        out.gauge(
                "backup_interval_seconds",
                "Interval of the continuous backup through this node. 0 if unknown.",
                times.continuousBackupInterval().toMillis() / 1e3);
    }

    private static Map<String, Double> secondsByKind(
            Function<BackupKind, Optional<Instant>> timeOf) {
        Map<String, Double> seconds = new LinkedHashMap<>();
        for (BackupKind kind : BackupKind.values()) {
            timeOf.apply(kind)
                    .ifPresent(time -> seconds.put(kind.label(), time.toEpochMilli() / 1e3));
        }
        return seconds;
    }

    private static void erasures(MetricFamilyBuilder out, Node node) {
        EraseStatus status = node.storeStatus().eraseStatus();
        long ageMillis =
                status.waiting() == 0
                        ? 0
                        : Math.max(0, System.currentTimeMillis() - status.oldestMillis());
        out.gauge(
                "erasures_waiting",
                "Number of pending erasures and trims whose events may still be in this node's"
                        + " files.",
                status.waiting());
        out.gauge(
                "erasures_oldest_age_seconds",
                "Age of the oldest pending erasure or trim. 0 if none is pending.",
                ageMillis / 1e3);
        out.gauge(
                "erasures_blocked",
                "1 while a problem blocks the compaction of pending erasures and trims, otherwise"
                        + " 0.",
                status.problem() == null ? 0 : 1);
        out.gauge(
                "erase_delay_seconds",
                "Configured delay between an erasure and its compaction (erase.delay_ms).",
                node.storeStatus().eraseDelayMillis() / 1e3);
    }

    private static Map<String, Integer> partitions(Node node) {
        Map<String, Integer> states = new LinkedHashMap<>();
        states.put("ok", 0);
        states.put("loading", 0);
        states.put("failed", 0);
        states.put("unreachable", 0);
        for (int id = 0; id < node.partitioning().partitionCount(); id++) {
            states.merge(stateOf(node.storeStatus().localFailureOf(id)), 1, Integer::sum);
        }
        return states;
    }

    private static String stateOf(@Nullable Failure failure) {
        return switch (failure) {
            case null -> "ok";
            case Failure.PartitionLoading _ -> "loading";
            case Failure.PartitionUnreachable _ -> "unreachable";
            case Failure _ -> "failed";
        };
    }

    private static void buckets(MetricFamilyBuilder out, NodeStatus status) {
        out.gauges(
                "bucket_writable",
                "1 if the bucket accepts appends, otherwise 0.",
                "bucket",
                each(status, bucket -> bucket.state().equals("writable") ? 1 : 0));
        out.gauges(
                "appends_queued",
                "Number of appends that are waiting for the writer thread of the bucket.",
                "bucket",
                each(status, BucketStatus::queued));
        out.gauges(
                "segments",
                "Number of segments in the bucket, including the open segment.",
                "bucket",
                each(status, BucketStatus::segments));
        out.counters(
                "written_bytes",
                "Bytes written to the log of the bucket.",
                "bucket",
                each(status, BucketStatus::writtenBytes));
    }

    private static <T extends Number> Map<Integer, T> each(
            NodeStatus status, Function<BucketStatus, T> value) {
        Map<Integer, T> values = new TreeMap<>();
        status.buckets().forEach(bucket -> values.put(bucket.bucketId(), value.apply(bucket)));
        return values;
    }

    /** Adds the disk space metrics, unless the size is unknown or the data directory is missing. */
    private static void disk(MetricFamilyBuilder out, NodeStatus status) {
        File disk = new File(status.directory(), StoreMetadata.PATH);
        if (disk.getTotalSpace() > 0) {
            out.gauge(
                    "disk_free_bytes",
                    "Free space on the file system of the data directory. Absent if the data"
                            + " directory is missing.",
                    disk.getUsableSpace());
            out.gauge(
                    "disk_size_bytes",
                    "Total size of the file system of the data directory.",
                    disk.getTotalSpace());
        }
        out.gauge(
                "mapped_files",
                "Number of memory-mapped segment and index files.",
                status.mappings().files());
    }

    private static void indexes(MetricFamilyBuilder out, NodeStatus status) {
        NodeStatus.Indexes indexes = status.indexes();
        out.gauge(
                "index_seals_pending",
                "Number of indexes that are in memory and waiting to be written to disk.",
                indexes.pendingSeals());
        out.gauge(
                "index_tables",
                "Number of index files that a lookup may have to search.",
                indexes.files());
        out.gauge(
                "index_merges_lag",
                "1 while index files are created faster than they are merged, otherwise 0.",
                indexes.areMergesLate() ? 1 : 0);
        out.counter(
                "index_rebuilds",
                "Number of indexes that were rebuilt because they were missing or corrupt.",
                indexes.rebuilds());
        out.gauge(
                "index_failing",
                "1 while an index cannot be written, otherwise 0.",
                indexes.lastError().isEmpty() ? 0 : 1);
    }

    private static void healing(MetricFamilyBuilder out, HealingStatus healing) {
        out.counter(
                "healed_segments",
                "Number of corrupt segments that this node has healed.",
                healing.healedSegments());
        out.gauge(
                "healing_problems",
                "Number of confirmed corruptions on this node that are not healed yet.",
                healing.problems().size());
    }

    private static void scrub(MetricFamilyBuilder out, ScrubStatus scrub) {
        out.counter(
                "scrub_findings",
                "Number of corruptions that the background scrub has found.",
                scrub.findings());
        out.counter(
                "scrub_passes",
                "Number of completed scrub passes over all segments.",
                scrub.passes());
        if (scrub.lastEndMillis() > 0) {
            out.gauge(
                    "scrub_last_end_timestamp_seconds",
                    "Unix time at which the last scrub pass ended. Absent until a pass has ended.",
                    scrub.lastEndMillis() / 1e3);
        }
    }
}
