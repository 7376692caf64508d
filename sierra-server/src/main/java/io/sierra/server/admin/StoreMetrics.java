package io.sierra.server.admin;

import io.sierra.cluster.Node;
import io.sierra.cluster.NodeStatus;
import io.sierra.cluster.NodeStatus.BucketStatus;
import io.sierra.cluster.ScrubStatus;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.info.EventCounter;
import io.sierra.storage.MetaFile;
import io.sierra.storage.age.SegmentAges;
import io.sierra.storage.archive.ArchiveStatus;
import io.sierra.storage.backup.LastBackup;
import io.sierra.storage.bucket.EraseStatus;
import java.io.File;
import java.nio.file.Path;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Metrics of stored data, of writes to the disk, and of damage. */
final class StoreMetrics {
    private StoreMetrics() {}

    static void addTo(Families out, Node node, EventCounter events) {
        NodeStatus status = node.status();
        events.count()
                .ifPresent(count ->
                        out.counter("events", "Confirmed events of all partitions.", count));
        out.gauges(
                "partitions",
                "Partitions by whether this node can read them.",
                "state",
                partitions(node));
        buckets(out, status);
        out.durations("sync_duration_seconds", "Syncs of the log.", node.syncTimes());
        disk(out, status);
        indexes(out, status);
        scrub(out, node.scrubStatus());
        backup(out, status);
        erasures(out, node);
        archive(out, node.archiveStatus());
        SegmentAges ages = node.ages();
        out.gauge(
                "retention_clock_in_doubt",
                "1 while rules by days wait for an operator to confirm the time, else 0.",
                ages == null || ages.watch().jumpMillis() == 0 ? 0 : 1);
    }

    private static void archive(Families out, ArchiveStatus archive) {
        out.gauge(
                "archive_failing",
                "1 while the archive is away or hangs, or a segment cannot be moved there, else 0.",
                archive.problem().isEmpty() ? 0 : 1);

        out.gauge("archive_bytes", "Segments in the archive.", archive.archivedBytes());
        out.gauge(
                "archive_local_bytes",
                "Segments in the data directory; 0 without an archive.",
                archive.localBytes());
        out.gauge(
                "archive_due_segments",
                "Segments that are old enough and wait to be moved.",
                archive.dueSegments());
    }

    private static void backup(Families out, NodeStatus status) {
        out.gauge(
                "last_backup_timestamp_seconds",
                "When the last good backup of this node was complete; 0 if none is known.",
                LastBackup.of(Path.of(status.directory())).map(Instant::getEpochSecond).orElse(0L));
    }

    private static void erasures(Families out, Node node) {
        EraseStatus status = node.eraseStatus();
        long ageMillis =
                status.waiting() == 0
                        ? 0
                        : Math.max(0, System.currentTimeMillis() - status.oldestMillis());
        out.gauge(
                "erasures_waiting",
                "Erasures whose events may still be in the files of this node.",
                status.waiting());
        out.gauge(
                "erasures_oldest_age_seconds",
                "Time since the oldest of them was ordered; 0 if none waits.",
                ageMillis / 1e3);
        out.gauge(
                "erasures_blocked",
                "1 while something keeps them from being carried out, else 0.",
                status.problem() == null ? 0 : 1);
        out.gauge(
                "erase_delay_seconds",
                "Time for which erasures wait on purpose.",
                node.eraseDelayMillis() / 1e3);
    }

    private static Map<String, Integer> partitions(Node node) {
        Map<String, Integer> states = new LinkedHashMap<>();
        states.put("ok", 0);
        states.put("loading", 0);
        states.put("failed", 0);
        states.put("unreachable", 0);
        for (int id = 0; id < node.partitioning().partitionCount(); id++) {
            states.merge(stateOf(node.failureOf(id)), 1, Integer::sum);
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

    private static void buckets(Families out, NodeStatus status) {
        out.gauges(
                "bucket_writable",
                "1 if the bucket takes appends, 0 if not.",
                "bucket",
                each(status, bucket -> bucket.state().equals("writable") ? 1 : 0));
        out.gauges(
                "appends_queued",
                "Appends that wait for the thread that writes.",
                "bucket",
                each(status, BucketStatus::queued));
        out.gauges(
                "segments",
                "Segments, the open one included.",
                "bucket",
                each(status, BucketStatus::segments));
        out.counters(
                "written_bytes",
                "Bytes written to the log.",
                "bucket",
                each(status, BucketStatus::writtenBytes));
    }

    private static <T extends Number> Map<Integer, T> each(
            NodeStatus status, Function<BucketStatus, T> value) {
        Map<Integer, T> values = new TreeMap<>();
        status.buckets().forEach(bucket -> values.put(bucket.bucketId(), value.apply(bucket)));
        return values;
    }

    /** Adds the disk's size, except where the system does not tell it or the store is gone. */
    private static void disk(Families out, NodeStatus status) {
        File disk = new File(status.directory(), MetaFile.PATH);
        if (disk.getTotalSpace() > 0) {
            out.gauge("disk_free_bytes", "Room for more where the data is.", disk.getUsableSpace());
            out.gauge("disk_size_bytes", "All there is there.", disk.getTotalSpace());
        }
        out.gauge("mapped_files", "Files that are mapped to be read.", status.mappings().files());
    }

    private static void indexes(Families out, NodeStatus status) {
        NodeStatus.Indexes indexes = status.indexes();
        out.gauge(
                "index_seals_pending",
                "Indexes that wait in memory to be written.",
                indexes.pendingSeals());
        out.gauge(
                "index_tables",
                "Indexes in files, which a look-up may have to ask.",
                indexes.files());
        out.gauge(
                "index_merges_lag",
                "1 while indexes are merged more slowly than they are made, else 0.",
                indexes.areMergesLate() ? 1 : 0);
        out.counter(
                "index_rebuilds",
                "Indexes that were made again because they were missing or bad.",
                indexes.rebuilds());
        out.gauge(
                "index_failing",
                "1 while an index cannot be written, else 0.",
                indexes.lastError().isEmpty() ? 0 : 1);
    }

    private static void scrub(Families out, ScrubStatus scrub) {
        out.counter("scrub_findings", "Damages that the scrub has found.", scrub.findings());
        out.counter("scrub_passes", "Passes over all sealed segments.", scrub.passes());
        if (scrub.lastEndMillis() > 0) {
            out.gauge(
                    "scrub_last_end_timestamp_seconds",
                    "When the last pass has ended.",
                    scrub.lastEndMillis() / 1e3);
        }
    }
}
