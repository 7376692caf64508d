package io.sierra.storage.bucket;

import io.sierra.storage.index.IndexOptions;
import io.sierra.storage.index.IndexRecovery;
import io.sierra.storage.index.OpenIndex;
import io.sierra.storage.log.PartitionLog;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.write.BucketFiles;
import io.sierra.storage.write.CommitRule;
import io.sierra.storage.write.PreallocatedSegmentFile;
import io.sierra.storage.write.SegmentWriter;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Recovers a bucket at startup, in two steps. {@link #recover} reads only the last segment ({@link
 * LastSegmentRecovery}), which is fast. {@link RecoveredBucket#open} then rebuilds missing indexes
 * of sealed segments, which can be slow.
 *
 * <p>docs/reference/recovery.md lists what recovery can find and how it handles each case.
 */
public final class BucketRecovery {
    private static final int MISSING_BUCKET_MAPPINGS = 16;

    private final BucketContext context;
    private final int bucketId;
    private final BucketFiles files;
    private final CorruptionRecord corruptionRecord;
    private final LastSegmentFinder lastSegment;
    private final PreallocatedSegmentFile spare;
    private final Map<Integer, PartitionLog> logs = new HashMap<>();
    private final List<String> findings = new ArrayList<>();

    BucketRecovery(BucketContext context) throws IOException {
        this.context = context;
        this.bucketId = context.bucketId();
        this.files = context.files();
        boolean isReplica = !CommitRule.ALONE.equals(context.quorum());
        for (int id : context.partitioning().partitionsOf(bucketId)) {
            logs.put(
                    id,
                    new PartitionLog(
                            id, isReplica, context.corruptionListener()::onPartitionFailed));
        }
        this.corruptionRecord = CorruptionRecord.read(files.device(), bucketId, logs.keySet());
        this.lastSegment = new LastSegmentFinder(files, bucketId, logs.size(), corruptionRecord);
        this.spare = files.newPreallocatedFile(bucketId);
    }

    /** Distinguishes a bucket that has been lost from a bucket that is not yet created. */
    public interface MissingBuckets {
        boolean contains(int bucketId) throws IOException;
    }

    /** Recovers a bucket. A bucket that is missing, or whose recovery fails, is opened offline. */
    public static Bucket recover(
            BucketContext context, IndexOptions indexOptions, MissingBuckets missing)
            throws IOException {
        int bucketId = context.bucketId();
        BucketRecovery recovery = new BucketRecovery(context);
        BucketDirectorySwap swap = new BucketDirectorySwap(context.files().device(), bucketId);
        RecoveredBucket recovered;
        try {
            swap.complete();
            if (missing.contains(bucketId)) {
                recovery = recovery.ofMissingBucket();
            } else {
                swap.cleanUp();
                HealableBucket.deleteLeftovers(context.files().device(), bucketId);
            }
            recovered = recovery.recover(indexOptions);
        } catch (RuntimeException e) {
            return new Bucket(bucketId, recovery.logs, recovery.corruptionRecord, e, indexOptions);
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
                files.withDevice(
                        new MissingBucketPlaceholderDevice(files.device(), bucketId),
                        MISSING_BUCKET_MAPPINGS);
        return new BucketRecovery(context.with(temporary, context.quorum()));
    }

    RecoveredBucket recover(IndexOptions indexOptions) throws IOException {
        PreallocatedSegmentFile.deleteStale(files.device(), bucketId);
        int last = lastSegment.find();
        corruptionRecord.corruptionByPartition().forEach(this::fail);
        SealedSegmentReplayer sealed =
                new SealedSegmentReplayer(
                        files, bucketId, logs, corruptionRecord, /* observer= */ _ -> {});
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
            ByteBuffer batch = SegmentWriter.allocateBatchBuffer(files.segmentSizeBytes());
            SegmentId segment = files.segmentId(bucketId, Math.max(last, 0));
            LastSegmentRecovery recovery =
                    new LastSegmentRecovery(
                            files, segment, logs, indexes, corruptionRecord, findings);
            SegmentWriter writer =
                    last < 0
                            ? files.createSegment(
                                    segment,
                                    0,
                                    List.of(),
                                    /* carriedBytes= */ 0,
                                    spare,
                                    batch,
                                    /* reserve= */ null)
                            : files.reopenSegment(segment, recovery.recover(lastSegment), batch);
            writer.setTailToRewrite(recovery.unsyncedTail());
            OpenIndex openIndex = recovery.index();
            long markedDurableEnd = recovery.isEndNoted() ? writer.writtenEndOffset() : 0;
            logs.values().forEach(log -> commit(log, openIndex));
            logs.values().forEach(log -> log.watermark().releaseOwnership());
            return new RecoveredBucket(
                    context,
                    new RecoveredBucket.Parts(
                            logs,
                            corruptionRecord,
                            indexes,
                            openIndex,
                            writer,
                            spare,
                            markedDurableEnd),
                    findings);
        } catch (IOException | RuntimeException e) {
            indexes.close();
            throw e;
        }
    }

    private void commit(PartitionLog log, OpenIndex index) {
        log.commitUpTo(
                context.quorum().committedIndex(log.partitionId(), log.lastLogIndex()),
                entry -> entry.addTo(index, log.partitionId()));
    }

    private void fail(int partitionId, String corruption) {
        PartitionLog log = logs.get(partitionId);
        if (log != null && corruptionRecord.isUnparsable()) {
            log.failWithUnknownEnd(corruption);
        } else if (log != null) {
            log.fail(corruption);
        }
    }
}
