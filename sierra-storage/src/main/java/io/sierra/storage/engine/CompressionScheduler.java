package io.sierra.storage.engine;

import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.compaction.CompressionStatus;
import io.sierra.storage.compaction.SegmentCompressor;
import io.sierra.storage.concurrent.PeriodicTask;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.concurrent.ThreadPriorityLowerer;
import io.sierra.storage.index.WritePace;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.resources.DiskSpaceGate;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compresses a store's sealed segments in the background: chooses them oldest first, and runs their
 * {@link SegmentCompressor} on one thread. A bucket's newest sealed segment stays uncompressed
 * unless disk space is short, because subscribers and replicas are likely to read it. Thread-safe.
 */
final class CompressionScheduler implements DiskSpaceGate.Reclaimer {
    private static final Logger LOG = LoggerFactory.getLogger(CompressionScheduler.class);

    private static final long NOT_EXHAUSTED = -1;

    /** Prepares the store for compressed files. */
    interface Gate {
        /** Records {@link FormatFeatures#COMPRESSED}. */
        void enableCompression() throws IOException;
    }

    private record DueSegment(Bucket bucket, SegmentCompressor compressor, int number) {}

    private final List<Bucket> buckets;
    private final BackgroundExecutors background;
    private final DiskSpaceGate bulkWrites;
    private final PeriodicTask task =
            new PeriodicTask("sierra-compress", Duration.ofSeconds(1), this::runStep, () -> {});
    private final AtomicBoolean isStarted = new AtomicBoolean();

    /** Background thread only. */
    private boolean hasLowPriority;

    /** Null while compression is off. */
    @Published private volatile @Nullable Gate gate;

    @Published private volatile CompressionStatus status = CompressionStatus.NONE;

    /** The number of segments when space was short, and nothing was left to compress. */
    @Published private volatile long exhaustedAtSegments = NOT_EXHAUSTED;

    CompressionScheduler(
            List<Bucket> buckets, BackgroundExecutors background, DiskSpaceGate bulkWrites) {
        this.bulkWrites = bulkWrites;
        this.buckets = buckets;
        this.background = background;
    }

    /** Turns compression on or, with null, off. */
    void setGate(@Nullable Gate newGate) {
        gate = newGate;
    }

    /** Starts the thread, which only updates the status while compression is off. Idempotent. */
    void start() {
        if (!isStarted.getAndSet(true)) {
            background.start(task);
        }
    }

    CompressionStatus status() {
        return status;
    }

    @Override
    public boolean canFreeSpace() {
        return gate != null && exhaustedAtSegments != bulkWrites.segmentCount();
    }

    @Override
    public void wake() {
        if (canFreeSpace()) {
            task.wake();
        }
    }

    /** Pauses protect the latency of appends, but must not let a copy outrun the compressor. */
    private WritePace pace() {
        boolean isBehindCopy =
                status.pendingSegments() > 1 && bulkWrites.replicaCopyProgress().read().isActive();
        return isBehindCopy || bulkWrites.isLowOnDiskSpace() ? WritePace.PROMPT : WritePace.STEADY;
    }

    private boolean runStep() {
        if (!hasLowPriority) {
            hasLowPriority = true;
            ThreadPriorityLowerer.lowerCurrentThread();
        }
        String before = status.problem();
        boolean hasMore = false;
        try {
            do {
                hasMore = compressNext(pace());
            } while (hasMore && pace() == WritePace.PROMPT);
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
            exhaustedAtSegments = bulkWrites.segmentCount();
            status =
                    status.plus(
                            new CompressionStatus(0, 0, 0, 0, "cannot compress segments: " + e));
        }
        if (before.isEmpty() && !status.problem().isEmpty() && !task.isStopped()) {
            LOG.warn("{}", status.problem());
        }
        return hasMore;
    }

    /** Updates the status and tries one segment. Returns false if no segment can be tried now. */
    boolean compressNext(WritePace pace) throws IOException {
        CompressionStatus total = CompressionStatus.NONE;
        DueSegment oldest = null;
        long segments = bulkWrites.segmentCount();
        boolean isShort = bulkWrites.isLowOnDiskSpace();
        boolean awaitsIndex = false;
        for (Bucket bucket : buckets) {
            if (!(bucket.state() instanceof Bucket.Open(BucketStore store))) {
                continue;
            }
            int sealed = store.status().segments() - 1;
            int indexed = store.indexedSegmentCount();
            boolean isIdle = store.failure() == null && bucket.activePartitionRemoval() == null;
            awaitsIndex |= isIdle && indexed < sealed;
            for (int number = 0; number < sealed && !task.isStopped(); number++) {
                CompressionStatus segment = store.compressor().statusOf(number);
                boolean isWanted = gate != null && (isShort || number < sealed - 1);
                if (isWanted || segment.compressedSegments() > 0) {
                    total = total.plus(segment);
                }
                if (isWanted
                        && isIdle
                        && number < indexed
                        && (oldest == null || number < oldest.number)
                        && store.compressor().isDue(number)) {
                    oldest = new DueSegment(bucket, store.compressor(), number);
                }
            }
        }
        status = total;
        if (oldest != null && compress(oldest, pace, () -> false)) {
            return true;
        }
        // A copy must not take the space that a postponed compression will need.
        boolean isPostponed = total.pendingSegments() > 0 && bulkWrites.canRewriteSegment();
        boolean isExhausted = isShort && !awaitsIndex && !isPostponed;
        exhaustedAtSegments = isExhausted ? segments : NOT_EXHAUSTED;
        return false;
    }

    /** Compresses an indexed segment if compression is on, even the newest sealed segment. */
    void compressNow(SegmentId segment, BooleanSupplier isCancelled) {
        Bucket bucket = buckets.get(segment.bucketId());
        DueSegment due =
                new DueSegment(bucket, bucket.store().compressor(), segment.segmentNumber());
        try {
            var _ = compress(due, pace(), isCancelled);
        } catch (IOException e) { // must not keep the archiver from freeing a full disk
            LOG.warn("cannot compress {}: {}", segment.dataFile(), e.toString());
        }
    }

    private boolean compress(DueSegment due, WritePace pace, BooleanSupplier isCancelled)
            throws IOException {
        Gate current = gate;
        if (current == null || task.isStopped()) {
            return false;
        }
        current.enableCompression();
        exhaustedAtSegments = NOT_EXHAUSTED;
        due.compressor.compress(
                due.number,
                pace,
                () ->
                        gate == null
                                || task.isStopped()
                                || due.bucket.activePartitionRemoval() != null
                                || isCancelled.getAsBoolean());
        return true;
    }

    void close() {
        var _ = task.stop(); // after a timeout, closing a bucket waits for its files
    }
}
