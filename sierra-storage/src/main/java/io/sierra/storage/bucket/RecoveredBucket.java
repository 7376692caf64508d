package io.sierra.storage.bucket;

import io.sierra.protocol.id.Partitioning;
import io.sierra.storage.deadline.internal.DeadlineScheduler;
import io.sierra.storage.index.BucketIndex;
import io.sierra.storage.index.IndexOptions;
import io.sierra.storage.index.IndexRecovery;
import io.sierra.storage.index.OpenIndex;
import io.sierra.storage.internal.BackPressureCounts;
import io.sierra.storage.internal.BulkWriteGate;
import io.sierra.storage.internal.TombstoneBudget;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The result of {@link BucketRecovery}: a bucket whose last segment has been replayed, but whose
 * sealed segments may still lack indexes. Not thread-safe.
 */
final class RecoveredBucket implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RecoveredBucket.class);

    private final int bucketId;
    private final Partitioning partitioning;
    private final BucketFiles files;
    private final Parts parts;
    private final DamageListener damageListener;
    private final long cacheBytes;
    private final RandomGenerator random;
    private final Quorum quorum;
    private final TombstoneBudget tombstones;
    private final BulkWriteGate bulkWrites;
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
            DamageNotes notes,
            IndexRecovery indexes,
            OpenIndex openIndex,
            SegmentWriter segmentWriter,
            SpareSegment spare,
            long markedDurableEnd) {}

    RecoveredBucket(
            int bucketId,
            Partitioning partitioning,
            BucketFiles files,
            Parts parts,
            DamageListener damageListener,
            long cacheBytes,
            RandomGenerator random,
            Quorum quorum,
            TombstoneBudget tombstones,
            BulkWriteGate bulkWrites,
            List<String> findings) {
        this.bucketId = bucketId;
        this.partitioning = partitioning;
        this.files = files;
        this.parts = parts;
        this.damageListener = damageListener;
        this.cacheBytes = cacheBytes;
        this.random = random;
        this.quorum = quorum;
        this.tombstones = tombstones;
        this.bulkWrites = bulkWrites;
        this.findings = new ArrayList<>(findings);
        reportOfflinePartitions();
    }

    int bucketId() {
        return bucketId;
    }

    BucketFiles files() {
        return files;
    }

    /** Recovers the bucket from its current files, with the commit indexes of its closed store. */
    RecoveredBucket recoverAgain(IndexOptions options) throws IOException {
        Map<Integer, Long> committed = new HashMap<>();
        logs().forEach((id, log) -> committed.put(id, log.confirmedLogIndex()));
        files.mappings().invalidateAll(SegmentId.bucketDirectory(bucketId));
        tombstones.set(bucketId, 0);
        Quorum known = (id, last) -> Math.min(last, committed.getOrDefault(id, 0L));
        RecoveredBucket again =
                new BucketRecovery(
                                bucketId,
                                partitioning,
                                files,
                                cacheBytes,
                                random,
                                known,
                                damageListener)
                        .recover(options, tombstones, bulkWrites);
        committed.clear(); // from now on, only replication commits entries
        return again;
    }

    DamageNotes notes() {
        return parts.notes();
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
     * @throws IOException on an I/O error, or after {@link #cancel}
     */
    BucketStore open(
            LongConsumer readBytes, BackPressureCounts backPressure, DeadlineScheduler deadlines)
            throws IOException {
        BucketIndex index = parts.indexes().finish(parts.openIndex(), readBytes);
        reportOfflinePartitions();
        BucketWriter writer =
                new BucketWriter(
                        bucketId,
                        files,
                        parts.logs().values(),
                        index,
                        parts.openIndex(),
                        parts.segmentWriter(),
                        parts.spare(),
                        parts.markedDurableEnd());
        return new BucketStore(
                bucketId,
                partitioning,
                files,
                index,
                writer,
                damageListener,
                parts.logs().values(),
                cacheBytes,
                random,
                quorum,
                backPressure,
                tombstones,
                bulkWrites,
                deadlines);
    }

    /** Cancels {@link #open}. Any thread. */
    void cancel() {
        parts.indexes().cancel();
    }

    /** Logs why partitions are offline, once per partition. */
    private void reportOfflinePartitions() {
        Map<String, List<Integer>> failed = new TreeMap<>();
        for (PartitionLog log : parts.logs().values()) {
            String damage = log.damage();
            if (damage != null && reported.add(log.partitionId())) {
                failed.computeIfAbsent(damage, _ -> new ArrayList<>()).add(log.partitionId());
            }
        }
        failed.forEach((damage, partitionIds) -> {
            partitionIds.sort(null);
            String finding = "partitions %s are offline: %s".formatted(partitionIds, damage);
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
