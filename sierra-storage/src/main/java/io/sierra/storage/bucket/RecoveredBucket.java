package io.sierra.storage.bucket;

import io.sierra.storage.deadline.DeadlineScheduler;
import io.sierra.storage.index.BucketIndex;
import io.sierra.storage.index.IndexOptions;
import io.sierra.storage.index.IndexRecovery;
import io.sierra.storage.index.OpenIndex;
import io.sierra.storage.log.PartitionLog;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.write.BackPressureCounts;
import io.sierra.storage.write.BucketFiles;
import io.sierra.storage.write.BucketWriter;
import io.sierra.storage.write.CommitRule;
import io.sierra.storage.write.PreallocatedSegmentFile;
import io.sierra.storage.write.SegmentWriter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The result of {@link BucketRecovery}: a bucket whose last segment has been replayed, but whose
 * sealed segments may still lack indexes. Not thread-safe.
 */
final class RecoveredBucket implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RecoveredBucket.class);

    private final BucketContext context;
    private final Parts parts;
    private final List<String> findings;
    private final Set<Integer> reported = new HashSet<>();

    /**
     * The components that recovery has opened.
     *
     * @param openIndex the index of the last segment
     * @param markedDurableEnd end of the log if a frame records that it is durable, otherwise 0
     */
    record Parts(
            Map<Integer, PartitionLog> logs,
            CorruptionRecord corruptionRecord,
            IndexRecovery indexes,
            OpenIndex openIndex,
            SegmentWriter segmentWriter,
            PreallocatedSegmentFile spare,
            long markedDurableEnd) {}

    RecoveredBucket(BucketContext context, Parts parts, List<String> findings) {
        this.context = context;
        this.parts = parts;
        this.findings = new ArrayList<>(findings);
        reportOfflinePartitions();
    }

    int bucketId() {
        return context.bucketId();
    }

    BucketFiles files() {
        return context.files();
    }

    /** Recovers the bucket from its current files, with the commit indexes of its closed store. */
    RecoveredBucket recoverAgain(IndexOptions options) throws IOException {
        Map<Integer, Long> committed = new HashMap<>();
        logs().forEach((id, log) -> committed.put(id, log.committedLogIndex()));
        context.files().mappings().invalidateAll(SegmentId.bucketDirectory(context.bucketId()));
        context.tombstones().setUsage(context.bucketId(), 0);
        CommitRule known = (id, last) -> Math.min(last, committed.getOrDefault(id, 0L));
        RecoveredBucket again =
                new BucketRecovery(context.with(context.files(), known)).recover(options);
        committed.clear(); // from now on, only replication commits entries
        return again;
    }

    CorruptionRecord corruptionRecord() {
        return parts.corruptionRecord();
    }

    /** Returns messages about the truncations and corruption found by recovery, if any. */
    List<String> findings() {
        return List.copyOf(findings);
    }

    Map<Integer, PartitionLog> logs() {
        return parts.logs();
    }

    int segments() {
        return parts.segmentWriter().segment().segmentNumber() + 1;
    }

    /** Approximate number of bytes to read for missing indexes; 0 if none is missing. */
    long plannedBytes() throws IOException {
        return parts.indexes().plannedBytes();
    }

    int missingIndexes() {
        return parts.indexes().segmentsToRead().size();
    }

    /**
     * Rebuilds missing indexes and opens the bucket. May be retried after a failure.
     *
     * @param readBytes progress callback; receives the bytes read since its previous call
     * @param onSync receives the duration of each log sync, in nanoseconds
     * @throws IOException on an I/O error, or after {@link #cancel}
     */
    BucketStore open(
            LongConsumer readBytes,
            BackPressureCounts backPressure,
            DeadlineScheduler deadlines,
            LongConsumer onSync)
            throws IOException {
        BucketIndex index = parts.indexes().finish(parts.openIndex(), readBytes);
        reportOfflinePartitions();
        BucketWriter writer =
                new BucketWriter(
                        context.bucketId(),
                        context.files(),
                        parts.logs().values(),
                        index,
                        parts.openIndex(),
                        parts.segmentWriter(),
                        parts.spare(),
                        parts.markedDurableEnd(),
                        onSync);
        return new BucketStore(
                context, index, writer, parts.logs().values(), backPressure, deadlines);
    }

    /** Cancels {@link #open}. Any thread. */
    void cancel() {
        parts.indexes().cancel();
    }

    /** Logs why partitions are offline, once per partition. */
    private void reportOfflinePartitions() {
        Map<String, List<Integer>> failed = new TreeMap<>();
        for (PartitionLog log : parts.logs().values()) {
            String corruption = log.offlineReason();
            if (corruption != null && reported.add(log.partitionId())) {
                failed.computeIfAbsent(corruption, _ -> new ArrayList<>()).add(log.partitionId());
            }
        }
        failed.forEach((corruption, partitionIds) -> {
            partitionIds.sort(null);
            String finding = "partitions %s are offline: %s".formatted(partitionIds, corruption);
            LOG.error(finding);
            findings.add(finding);
        });
    }

    /** Closes a bucket that was never opened. */
    @Override
    public void close() throws IOException {
        try (IndexRecovery _ = parts.indexes()) {
            parts.spare().close();
            parts.segmentWriter().close();
        }
    }
}
