package io.sierra.storage.bucket;

import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.internal.Internal;
import io.sierra.storage.bucket.internal.BucketSwap;
import io.sierra.storage.bucket.internal.MissingBucketDevice;
import io.sierra.storage.index.IndexOptions;
import io.sierra.storage.index.IndexRecovery;
import io.sierra.storage.index.OpenIndex;
import io.sierra.storage.internal.BulkWriteGate;
import io.sierra.storage.internal.TombstoneBudget;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;

/**
 * Recovers a bucket at startup, in two steps. {@link #recover} reads only the last segment ({@link
 * LastSegmentRecovery}), which is fast. {@link RecoveredBucket#open} then rebuilds missing indexes
 * of sealed segments, which can be slow.
 *
 * <p>docs/reference/recovery.md lists what recovery can find and how it handles each case.
 */
public final class BucketRecovery {
    private static final int MISSING_BUCKET_MAPPINGS = 16;

    private final int bucketId;
    private final Partitioning partitioning;
    private final BucketFiles files;
    private final long cacheBytes;
    private final RandomGenerator random;
    private final Quorum quorum;
    private final DamageListener damageListener;
    private final DamageNotes notes;
    private final LastSegmentFinder lastSegment;
    private final SpareSegment spare;
    private final Map<Integer, PartitionLog> logs = new HashMap<>();
    private final List<String> findings = new ArrayList<>();

    BucketRecovery(
            int bucketId,
            Partitioning partitioning,
            BucketFiles files,
            long cacheBytes,
            RandomGenerator random,
            Quorum quorum,
            DamageListener damageListener)
            throws IOException {
        this.quorum = quorum;
        this.bucketId = bucketId;
        this.partitioning = partitioning;
        this.files = files;
        this.cacheBytes = cacheBytes;
        this.random = random;
        this.damageListener = damageListener;
        for (int id = bucketId;
                id < partitioning.partitionCount();
                id += partitioning.bucketCount()) {
            logs.put(
                    id,
                    new PartitionLog(
                            id,
                            /* isReplica= */ quorum != Quorum.ALONE,
                            damageListener::onPartitionFailed));
        }
        this.notes = DamageNotes.read(files.device(), bucketId, logs.keySet());
        this.lastSegment = new LastSegmentFinder(files, bucketId, logs.size(), notes);
        this.spare = files.spare(bucketId);
    }

    /**
     * Recovers or creates a bucket, and makes its last segment durable.
     *
     * @param cacheBytes size of the stream head cache
     * @param random source of generated ids
     * @param quorum decides which durable entries are committed; the rest stay uncommitted
     * @return the bucket in the state {@link Bucket.Loading}, or {@link Bucket.Failed} after an
     *     unexpected exception, so that other buckets can still open
     * @throws IOException if the device fails, but not for corrupt contents
     */
    public static Bucket recover(
            int bucketId,
            Partitioning partitioning,
            BucketFiles files,
            IndexOptions indexOptions,
            long cacheBytes,
            RandomGenerator random,
            Quorum quorum,
            DamageListener damageListener)
            throws IOException {
        return recover(
                bucketId,
                partitioning,
                files,
                indexOptions,
                cacheBytes,
                random,
                quorum,
                damageListener,
                TombstoneBudget.ofHeap(partitioning.bucketCount()),
                new BulkWriteGate(
                        files.device(),
                        files.segmentSizeBytes(),
                        /* segments= */ () -> 0,
                        files.clock()),
                /* missing= */ _ -> false);
    }

    /** Distinguishes a bucket that has been lost from a bucket that is not yet created. */
    @Internal
    public interface MissingBuckets {
        boolean contains(int bucketId) throws IOException;
    }

    /** Also takes what the store's buckets share, and opens a missing bucket offline. */
    @Internal
    public static Bucket recover(
            int bucketId,
            Partitioning partitioning,
            BucketFiles files,
            IndexOptions indexOptions,
            long cacheBytes,
            RandomGenerator random,
            Quorum quorum,
            DamageListener damageListener,
            TombstoneBudget tombstones,
            BulkWriteGate bulkWrites,
            MissingBuckets missing)
            throws IOException {
        BucketRecovery recovery =
                new BucketRecovery(
                        bucketId, partitioning, files, cacheBytes, random, quorum, damageListener);
        BucketSwap swap = new BucketSwap(files.device(), bucketId);
        RecoveredBucket recovered;
        try {
            swap.complete();
            if (missing.contains(bucketId)) {
                recovery = recovery.ofMissingBucket();
            } else {
                swap.cleanUp();
            }
            recovered = recovery.recover(indexOptions, tombstones, bulkWrites);
        } catch (RuntimeException e) {
            return new Bucket(bucketId, recovery.logs, recovery.notes, e, indexOptions);
        }
        try {
            return new Bucket(recovered, recovered.plannedBytes(), indexOptions);
        } catch (IOException | RuntimeException e) {
            recovered.close();
            throw e;
        }
    }

    private BucketRecovery ofMissingBucket() throws IOException {
        BucketFiles temporary =
                files.on(
                        new MissingBucketDevice(files.device(), bucketId), MISSING_BUCKET_MAPPINGS);
        return new BucketRecovery(
                bucketId, partitioning, temporary, cacheBytes, random, quorum, damageListener);
    }

    RecoveredBucket recover(
            IndexOptions indexOptions, TombstoneBudget tombstones, BulkWriteGate bulkWrites)
            throws IOException {
        SpareSegment.deleteStale(files.device(), bucketId);
        int last = lastSegment.find();
        notes.damages().forEach(this::fail);
        SealedSegmentReplayer sealed = new SealedSegmentReplayer(files, bucketId, logs, notes);
        sealed.reportMissing(last);
        IndexRecovery indexes =
                IndexRecovery.begin(
                        files.device(),
                        files.mappings(),
                        SegmentId.bucketDirectory(bucketId),
                        Math.max(last, 0),
                        sealed,
                        indexOptions);
        try {

            ByteBuffer batch = SegmentWriter.newBatch(files.segmentSizeBytes());
            SegmentId segment = files.segment(bucketId, Math.max(last, 0));
            LastSegmentRecovery recovery =
                    new LastSegmentRecovery(files, segment, logs, indexes, notes, findings);
            SegmentWriter writer =
                    last < 0
                            ? files.create(
                                    segment,
                                    0,
                                    List.of(),
                                    /* carriedBytes= */ 0,
                                    spare,
                                    batch,
                                    /* reserve= */ null)
                            : files.resume(segment, recovery.recover(lastSegment), batch);
            writer.rewriteFirst(recovery.unsyncedTail());
            OpenIndex openIndex = recovery.index();
            long markedDurableEnd = recovery.isEndNoted() ? writer.writtenEnd() : 0;
            logs.values().forEach(log -> confirm(log, openIndex));
            logs.values().forEach(log -> log.watermark().handOver());
            return new RecoveredBucket(
                    new BucketContext(
                            bucketId,
                            partitioning,
                            files,
                            damageListener,
                            cacheBytes,
                            random,
                            quorum,
                            tombstones,
                            bulkWrites),
                    new RecoveredBucket.Parts(
                            logs, notes, indexes, openIndex, writer, spare, markedDurableEnd),
                    findings);
        } catch (IOException | RuntimeException e) {
            indexes.close();
            throw e;
        }
    }

    private void confirm(PartitionLog log, OpenIndex index) {
        log.confirmUpTo(
                quorum.confirmedIndex(log.partitionId(), log.lastLogIndex()),
                entry -> entry.addTo(index, log.partitionId()));
    }

    private void fail(int partitionId, String damage) {
        PartitionLog log = logs.get(partitionId);
        if (log != null && notes.areLost()) {
            log.failWithUnknownEnd(damage);
        } else if (log != null) {
            log.fail(damage);
        }
    }

    /**
     * @deprecated Use the overload with a {@link Quorum}, and pass {@link Quorum#ALONE}.
     */
    @Deprecated
    public static Bucket recover(
            int bucketId,
            Partitioning partitioning,
            BucketFiles files,
            IndexOptions indexOptions,
            long cacheBytes,
            RandomGenerator random,
            DamageListener damageListener)
            throws IOException {
        return recover(
                bucketId,
                partitioning,
                files,
                indexOptions,
                cacheBytes,
                random,
                Quorum.ALONE,
                damageListener);
    }
}
