package io.sierra.storage.check;

import io.sierra.storage.index.ScannedIndex;
import io.sierra.storage.io.Scratch;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Checks a whole store, several buckets at a time. A server may have it open and go on. */
public final class StoreCheck {
    /** Heap that the index of one segment may take while it is compared. */
    private static final long BYTES_PER_THREAD = 192L << 20;

    private final StoreFiles files;
    private final CheckListener listener;

    /** A check that tells what it finds. */
    public StoreCheck(StoreFiles files, CheckListener listener) {
        this.files = files;
        this.listener = listener;
    }

    /** Buckets that this process checks at a time, by its processors and its heap. */
    public static int threads() {
        Runtime runtime = Runtime.getRuntime();
        return Math.clamp(runtime.maxMemory() / BYTES_PER_THREAD, 1, runtime.availableProcessors());
    }

    /** Bytes that {@link #verify} has to read, as far as is known. */
    public static long bytesToVerify(StoreFiles files) throws IOException {
        return bytesOf(files, /* isVerify= */ true);
    }

    /** Bytes that {@link #scrub()} has to read, as far as is known. */
    public static long bytesToScrub(StoreFiles files) throws IOException {
        return bytesOf(files, /* isVerify= */ false);
    }

    /**
     * Bytes of the segments and of all indexes.
     *
     * @param isVerify false for the scrub, which ends at the last bookmark of an open segment
     */
    private static long bytesOf(StoreFiles files, boolean isVerify) throws IOException {
        long bytes = 0;
        for (int bucket = 0; bucket < files.partitioning().bucketCount(); bucket++) {
            for (SegmentFile segment :
                    isVerify ? files.segments(bucket) : files.segmentsToScrub(bucket)) {
                boolean isCut = segment.kind() == SegmentFile.Kind.OPEN && !isVerify;
                SegmentFile read = isCut ? files.beforeLastBookmark(segment) : segment;
                if (read != null && read.hasFrames()) {
                    bytes += read.dataBytes();
                }
                bytes += files.lengthOf(segment.indexFiles());
            }
            // A run is checked, and then read again for a look across its segments.
            bytes += (isVerify ? 2 : 1) * files.lengthOf(files.runFiles(bucket));
        }
        return bytes;
    }

    /** Checks everything: frames, logs, indexes against frames, versions and ids. */
    public CheckCounts verify(int threads) throws IOException {
        return verify(threads, ScannedIndex.usualHeapBytes());
    }

    /**
     * Does the same with a given share of the heap.
     *
     * @param heapBytes for each thread's index; the rest goes to the directory for temporary files
     */
    public CheckCounts verify(int threads, long heapBytes) throws IOException {
        try (Scratch scratch = new Scratch()) {
            return run(
                    threads,
                    (bucketId, running) -> verifyBucket(bucketId, scratch, heapBytes, running));
        }
    }

    private CheckCounts verifyBucket(int bucketId, Scratch scratch, long heapBytes, boolean running)
            throws IOException {
        try (IndexComparison indexes =
                new IndexComparison(files, bucketId, scratch, heapBytes, running, listener)) {
            return new BucketCheck(files, bucketId, indexes, running, listener).run();
        }
    }

    /**
     * Reads from the disk all that a start does not, one bucket after the other: every frame and
     * the logs, and the checksums of the indexes. Archived segments are left out, but not their
     * indexes.
     */
    public CheckCounts scrub() throws IOException {
        CheckCounts counts = CheckCounts.NONE;
        for (int bucket = 0; bucket < files.partitioning().bucketCount(); bucket++) {
            counts = counts.plus(scrub(bucket));
        }
        return counts;
    }

    /** Does the same for one bucket. */
    public CheckCounts scrub(int bucketId) throws IOException {
        return new BucketCheck(files, bucketId, null, files.holder().isPresent(), listener).run();
    }

    /**
     * Does the same for one segment and its index, as far as the segment itself shows its losses:
     * nothing is found if its checkpoint is damaged, or after the last bookmark.
     */
    public CheckCounts scrub(int bucketId, int segmentNumber) throws IOException {
        return new BucketCheck(files, bucketId, null, files.holder().isPresent(), listener)
                .run(segmentNumber);
    }

    private interface OneBucket {
        CheckCounts check(int bucketId, boolean running) throws IOException;
    }

    private CheckCounts run(int threads, OneBucket check) throws IOException {
        boolean running = files.holder().isPresent();
        CheckCounts counts = CheckCounts.NONE;
        try (ExecutorService executor = Executors.newFixedThreadPool(threads)) {
            List<Future<CheckCounts>> buckets = new ArrayList<>();
            for (int bucket = 0; bucket < files.partitioning().bucketCount(); bucket++) {
                int bucketId = bucket;
                buckets.add(executor.submit(() -> check.check(bucketId, running)));
            }
            for (Future<CheckCounts> bucket : buckets) {
                counts = counts.plus(resultOf(bucket));
            }
        }
        return counts;
    }

    private static CheckCounts resultOf(Future<CheckCounts> bucket) throws IOException {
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
