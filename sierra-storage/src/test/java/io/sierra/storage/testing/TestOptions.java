package io.sierra.storage.testing;

import io.sierra.storage.StoreOptions;

public final class TestOptions {
    /**
     * Index heap for all events of the smallest segments. The default would make every start
     * allocate 16 MB of Bloom filters, which dominates tests that open a store thousands of times.
     */
    private static final long INDEX_BYTES_PER_BUCKET = 2L << 20;

    private TestOptions() {}

    /** Returns the options of a store with the smallest segments, which roll over often. */
    public static StoreOptions smallSegments(int partitions, int buckets) {
        return StoreOptions.defaults()
                .withPartitioning(partitions, buckets)
                .withSegmentSizeBytes(StoreOptions.MIN_SEGMENT_BYTES)
                .withIndexBytes(buckets * INDEX_BYTES_PER_BUCKET);
    }
}
