package io.sierra.storage;

import io.sierra.protocol.id.Partitioning;
import io.sierra.storage.segment.FrameEncoder;

/**
 * Layout of a store, and limits of the memory that it uses.
 *
 * @param partitioning fixed for the store's life
 * @param segmentSizeBytes size that a segment may grow to, {@value #MIN_SEGMENT_BYTES} to {@value
 *     #MAX_SEGMENT_BYTES}; fixed for the store's life
 * @param cacheBytes for the ends of streams that writers keep at hand
 * @param indexBytes heap that indexes of new events may take until they are written, all buckets
 *     together. With less of it, or more buckets, segments are shorter. Filters of the newest
 *     streams take an eighth as much again, 16 MiB at most
 * @param maxMappings files of segments and indexes that may be mapped at a time
 * @param maxRebuildBytesAtOpen bytes of segments that opening the store may read to rebuild missing
 *     indexes, 0 or more. More than that is read in the background, and the buckets concerned are
 *     not served until then
 * @param eraseDelayMillis time from an order to erase events until files are written again without
 *     them, 0 or more: each file is written once for all orders of that time
 */
public record StoreOptions(
        Partitioning partitioning,
        long segmentSizeBytes,
        long cacheBytes,
        long indexBytes,
        int maxMappings,
        long maxRebuildBytesAtOpen,
        long eraseDelayMillis) {
    /** Smallest segment. */
    public static final long MIN_SEGMENT_BYTES = 131_072;

    /** Largest segment. */
    public static final long MAX_SEGMENT_BYTES = 10L << 30;

    private static final long DEFAULT_SEGMENT_BYTES = 256L << 20;
    private static final long DEFAULT_CACHE_BYTES = 32L << 20;
    private static final long DEFAULT_INDEX_BYTES = 128L << 20;

    /** Divisors of the heap: the defaults above suit a gigabyte, and a smaller heap gets less. */
    private static final int CACHE_PART = 32;

    private static final int INDEX_PART = 8;

    /** A quarter of what Linux gives a process unless told otherwise (vm.max_map_count). */
    private static final int DEFAULT_MAX_MAPPINGS = 16_384;

    /** Default of {@link #eraseDelayMillis}. */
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
                    "segments of %d bytes are too small for %d partitions in a bucket"
                            .formatted(segmentSizeBytes, perBucket));
        }
        if (eraseDelayMillis < 0) {
            throw new IllegalArgumentException(
                    "the erase delay must not be negative, but got " + eraseDelayMillis + " ms");
        }
        if (cacheBytes < 0 || indexBytes < 1 || maxMappings < 1 || maxRebuildBytesAtOpen < 0) {
            throw new IllegalArgumentException(
                    "invalid limits: cache %d bytes, indexes %d bytes, %d mappings, rebuild at startup %d bytes"
                            .formatted(cacheBytes, indexBytes, maxMappings, maxRebuildBytesAtOpen));
        }
    }

    /** Options with the default of {@link #eraseDelayMillis}. */
    public StoreOptions(
            Partitioning partitioning,
            long segmentSizeBytes,
            long cacheBytes,
            long indexBytes,
            int maxMappings,
            long maxRebuildBytesAtOpen) {
        this(
                partitioning,
                segmentSizeBytes,
                cacheBytes,
                indexBytes,
                maxMappings,
                maxRebuildBytesAtOpen,
                DEFAULT_ERASE_DELAY_MILLIS);
    }

    /**
     * 32 partitions in 4 buckets, segments of 256 MiB; open when everything is served. Cache and
     * indexes take up to 160 MiB, and no more than a sixth of the heap.
     */
    public static StoreOptions defaults() {
        long heapBytes = Runtime.getRuntime().maxMemory();
        return new StoreOptions(
                new Partitioning(32, 4),
                DEFAULT_SEGMENT_BYTES,
                Math.min(DEFAULT_CACHE_BYTES, heapBytes / CACHE_PART),
                Math.min(DEFAULT_INDEX_BYTES, heapBytes / INDEX_PART),
                DEFAULT_MAX_MAPPINGS,
                Long.MAX_VALUE);
    }

    /** These options with other partitions and buckets. */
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

    /** These options with segments of another size. */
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

    /** These options with another cache. */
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

    /** These options with another limit of what indexes take on the heap. */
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

    /** These options with another limit of mapped files. */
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

    /** These options with another limit of what opening may wait for. */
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

    /** These options with another time until files are written again without erased events. */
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
