package io.sierra.storage;

import io.sierra.protocol.id.Partitioning;
import io.sierra.storage.resources.HeapBudgetPlan;
import io.sierra.storage.segment.FrameEncoder;

/**
 * The layout and memory limits of a store.
 *
 * @param partitioning fixed when the store is created
 * @param segmentSizeBytes maximum size of a segment, {@value #MIN_SEGMENT_BYTES} to {@value
 *     #MAX_SEGMENT_BYTES}; fixed when the store is created
 * @param cacheBytes size of the writers' stream head caches
 * @param indexBytes heap for the in-memory indexes of all buckets. Less heap, or more buckets,
 *     makes segments shorter. Filters of recent streams take another eighth, at most 16 MiB
 * @param maxMappings maximum number of memory-mapped segment and index files
 * @param maxRebuildBytesAtOpen segment bytes that opening may read to rebuild missing indexes, 0 or
 *     more. A larger rebuild runs in the background, and its buckets are unavailable meanwhile
 * @param eraseDelayMillis delay between a tombstone and its compaction, 0 or more. Each file is
 *     rewritten once for all tombstones of that period
 */
public record StoreOptions(
        Partitioning partitioning,
        long segmentSizeBytes,
        long cacheBytes,
        long indexBytes,
        int maxMappings,
        long maxRebuildBytesAtOpen,
        long eraseDelayMillis) {
    public static final long MIN_SEGMENT_BYTES = 131_072;

    public static final long MAX_SEGMENT_BYTES = 10L << 30;

    private static final long DEFAULT_SEGMENT_BYTES = 256L << 20;
    private static final long DEFAULT_CACHE_BYTES = 32L << 20;
    private static final long DEFAULT_INDEX_BYTES = 128L << 20;

    /** On heaps below 1 GiB, the defaults are the heap size divided by these numbers. */
    private static final int CACHE_DIVISOR = 32;

    private static final int INDEX_DIVISOR = 8;

    /** A quarter of Linux's default limit per process (vm.max_map_count). */
    private static final int DEFAULT_MAX_MAPPINGS = 16_384;

    public static final long DEFAULT_ERASE_DELAY_MILLIS = 3_600_000;

    public StoreOptions {
        if (segmentSizeBytes < MIN_SEGMENT_BYTES || segmentSizeBytes > MAX_SEGMENT_BYTES) {
            throw new IllegalArgumentException(
                    "segment size must be %d to %d bytes, not %d"
                            .formatted(MIN_SEGMENT_BYTES, MAX_SEGMENT_BYTES, segmentSizeBytes));
        }
        int perBucket = Math.ceilDiv(partitioning.partitionCount(), partitioning.bucketCount());
        if (FrameEncoder.lengthOfCheckpoint(perBucket) > segmentSizeBytes / 2) {
            throw new IllegalArgumentException(
                    "segments of %d bytes are too small for %d partitions in a bucket: use larger segments or more buckets"
                            .formatted(segmentSizeBytes, perBucket));
        }
        requireAtLeast(0, eraseDelayMillis, "eraseDelayMillis");
        requireAtLeast(0, cacheBytes, "cacheBytes");
        requireAtLeast(1, indexBytes, "indexBytes");
        requireAtLeast(1, maxMappings, "maxMappings");
        requireAtLeast(0, maxRebuildBytesAtOpen, "maxRebuildBytesAtOpen");
    }

    private static void requireAtLeast(long min, long value, String name) {
        if (value < min) {
            throw new IllegalArgumentException(
                    "%s must be at least %d, but got %d".formatted(name, min, value));
        }
    }

    /**
     * Returns the defaults: 32 partitions in 4 buckets, 256 MiB segments, and no background
     * loading. The cache and indexes take a sixth of the heap, but at most 160 MiB.
     */
    public static StoreOptions defaults() {
        long heapBytes = HeapBudgetPlan.CURRENT.heapBytes();
        return new StoreOptions(
                new Partitioning(32, 4),
                DEFAULT_SEGMENT_BYTES,
                Math.min(DEFAULT_CACHE_BYTES, heapBytes / CACHE_DIVISOR),
                Math.min(DEFAULT_INDEX_BYTES, heapBytes / INDEX_DIVISOR),
                DEFAULT_MAX_MAPPINGS,
                Long.MAX_VALUE,
                DEFAULT_ERASE_DELAY_MILLIS);
    }

    /** Returns a copy with other partition and bucket counts. */
    public StoreOptions withPartitioning(int partitionCount, int bucketCount) {
        return new StoreOptions(
                new Partitioning(partitionCount, bucketCount),
                segmentSizeBytes,
                cacheBytes,
                indexBytes,
                maxMappings,
                maxRebuildBytesAtOpen,
                eraseDelayMillis);
    }

    /** Returns a copy with another {@link #segmentSizeBytes}. */
    public StoreOptions withSegmentSizeBytes(long bytes) {
        return new StoreOptions(
                partitioning,
                bytes,
                cacheBytes,
                indexBytes,
                maxMappings,
                maxRebuildBytesAtOpen,
                eraseDelayMillis);
    }

    /** Returns a copy with another {@link #cacheBytes}. */
    public StoreOptions withCacheBytes(long bytes) {
        return new StoreOptions(
                partitioning,
                segmentSizeBytes,
                bytes,
                indexBytes,
                maxMappings,
                maxRebuildBytesAtOpen,
                eraseDelayMillis);
    }

    /** Returns a copy with another {@link #indexBytes}. */
    public StoreOptions withIndexBytes(long bytes) {
        return new StoreOptions(
                partitioning,
                segmentSizeBytes,
                cacheBytes,
                bytes,
                maxMappings,
                maxRebuildBytesAtOpen,
                eraseDelayMillis);
    }

    /** Returns a copy with another {@link #maxMappings}. */
    public StoreOptions withMaxMappings(int mappings) {
        return new StoreOptions(
                partitioning,
                segmentSizeBytes,
                cacheBytes,
                indexBytes,
                mappings,
                maxRebuildBytesAtOpen,
                eraseDelayMillis);
    }

    /** Returns a copy with another {@link #maxRebuildBytesAtOpen}. */
    public StoreOptions withMaxRebuildBytesAtOpen(long bytes) {
        return new StoreOptions(
                partitioning,
                segmentSizeBytes,
                cacheBytes,
                indexBytes,
                maxMappings,
                bytes,
                eraseDelayMillis);
    }

    /** Returns a copy with another {@link #eraseDelayMillis}. */
    public StoreOptions withEraseDelayMillis(long millis) {
        return new StoreOptions(
                partitioning,
                segmentSizeBytes,
                cacheBytes,
                indexBytes,
                maxMappings,
                maxRebuildBytesAtOpen,
                millis);
    }
}
