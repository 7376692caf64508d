package io.sierra.storage.check;

import io.sierra.storage.index.TemporarySegmentIndex;
import io.sierra.storage.io.ScratchDirectory;
import io.sierra.storage.resources.HeapBudgetPlan;
import io.sierra.storage.write.SyncedLogPosition;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** Verifies or scrubs a whole store, even while a server is writing to it. */
public final class StoreCheck {
    /** The heap that each thread may use for the temporary index of one segment. */
    private static final long BYTES_PER_THREAD = 192L << 20;

    private final StoreFiles files;
    private final ScrubEndOffsetResolver extent;
    private final StoreCheckListener listener;

    public StoreCheck(StoreFiles files, StoreCheckListener listener) {
        this(files, /* durableEnds= */ null, listener);
    }

    /** Creates a check within the server, which knows the durable end of each bucket. */
    public StoreCheck(
            StoreFiles files,
            @Nullable IntFunction<SyncedLogPosition> durableEnds,
            StoreCheckListener listener) {
        this.files = files;
        this.extent = new ScrubEndOffsetResolver(files, durableEnds);
        this.listener = listener;
    }

    /** Returns how many buckets to check concurrently, given the processors and the heap. */
    public static int defaultThreadCount() {
        return Math.clamp(
                HeapBudgetPlan.CURRENT.heapBytes() / BYTES_PER_THREAD,
                1,
                Runtime.getRuntime().availableProcessors());
    }

    /** Estimates the bytes that {@link #verify} will read. */
    public static long bytesToVerify(StoreFiles files) throws IOException {
        return bytesOf(
                new ScrubEndOffsetResolver(files, /* durableEnds= */ null), /* isVerify= */ true);
    }

    /** Estimates the bytes that {@link #scrub()} will read. */
    public static long bytesToScrub(StoreFiles files) throws IOException {
        return bytesOf(
                new ScrubEndOffsetResolver(files, /* durableEnds= */ null), /* isVerify= */ false);
    }

    /** Like {@link #bytesToScrub(StoreFiles)}, within the server. */
    public static long bytesToScrub(StoreFiles files, IntFunction<SyncedLogPosition> durableEnds)
            throws IOException {
        return bytesOf(new ScrubEndOffsetResolver(files, durableEnds), /* isVerify= */ false);
    }

    /** Sums the segment and index sizes. */
    private static long bytesOf(ScrubEndOffsetResolver extent, boolean isVerify)
            throws IOException {
        StoreFiles files = extent.files();
        long bytes = 0;
        for (int bucket = 0; bucket < files.partitioning().bucketCount(); bucket++) {
            for (SegmentFile segment :
                    isVerify ? files.segments(bucket) : files.segmentsToScrub(bucket)) {
                SegmentFile read = extent.of(segment);
                if (read.hasFrames()) {
                    bytes += read.dataBytes();
                }
                bytes += files.lengthOf(segment.indexFiles());
            }
            // Verify reads a run twice: to check it, and for the cross-segment checks.
            bytes += (isVerify ? 2 : 1) * files.lengthOf(files.mergedIndexFiles(bucket));
        }
        return bytes;
    }

    /** Checks all frames, logs and indexes, and the stream versions and event ids. */
    public StoreCheckTotals verify(int threads) throws IOException {
        return verify(threads, TemporarySegmentIndex.defaultHeapBytes());
    }

    /** Like {@link #verify(int)}; each thread's index spills to disk beyond {@code heapBytes}. */
    public StoreCheckTotals verify(int threads, long heapBytes) throws IOException {
        boolean running = files.lockHolder().isPresent();
        StoreCheckTotals counts = StoreCheckTotals.NONE;
        try (ScratchDirectory scratch = new ScratchDirectory();
                ExecutorService executor = Executors.newFixedThreadPool(threads)) {
            List<Future<StoreCheckTotals>> buckets = new ArrayList<>();
            for (int bucket = 0; bucket < files.partitioning().bucketCount(); bucket++) {
                int bucketId = bucket;
                buckets.add(
                        executor.submit(() -> verifyBucket(bucketId, scratch, heapBytes, running)));
            }
            for (Future<StoreCheckTotals> bucket : buckets) {
                counts = counts.plus(resultOf(bucket));
            }
        }
        return counts;
    }

    private StoreCheckTotals verifyBucket(
            int bucketId, ScratchDirectory scratch, long heapBytes, boolean running)
            throws IOException {
        try (SegmentIndexVerifier indexes =
                new SegmentIndexVerifier(files, bucketId, scratch, heapBytes, running, listener)) {
            return new BucketCheck(files, extent, bucketId, indexes, running, listener).run();
        }
    }

    /**
     * Scrubs one bucket at a time, reading from disk all durable frames, the logs and the index
     * checksums. Segments in cold storage are skipped, but not their indexes.
     */
    public StoreCheckTotals scrub() throws IOException {
        StoreCheckTotals counts = StoreCheckTotals.NONE;
        for (int bucket = 0; bucket < files.partitioning().bucketCount(); bucket++) {
            counts = counts.plus(scrub(bucket));
        }
        return counts;
    }

    /** Like {@link #scrub()}, for one bucket. */
    public StoreCheckTotals scrub(int bucketId) throws IOException {
        return new BucketCheck(
                        files, extent, bucketId, null, files.lockHolder().isPresent(), listener)
                .run();
    }

    /**
     * Like {@link #scrub()}, for one segment and its index. Finds only losses that the segment
     * itself shows, and nothing if its checkpoint is corrupt.
     */
    public StoreCheckTotals scrub(int bucketId, int segmentNumber) throws IOException {
        return new BucketCheck(
                        files, extent, bucketId, null, files.lockHolder().isPresent(), listener)
                .run(segmentNumber);
    }

    private static StoreCheckTotals resultOf(Future<StoreCheckTotals> bucket) throws IOException {
        try {
            return bucket.get();
        } catch (ExecutionException e) {
            switch (e.getCause()) {
                case IOException cause -> throw cause;
                case UncheckedIOException cause -> throw cause.getCause();
                case RuntimeException cause -> throw cause;
                case Error cause -> throw cause;
                case null, default -> throw new IllegalStateException(e);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }
}
