package io.sierra.storage.index;

/** Creates index options for tests. */
public final class TestIndexOptions {
    private static final long FILTER_BYTES = 128;

    private TestIndexOptions() {}

    /** Returns options with one merge thread, the smallest filter and no limit on run length. */
    public static IndexOptions of(
            BackgroundExecutor sealing,
            BackgroundExecutor merging,
            BackgroundExecutor rebuilding,
            BackgroundExecutor listing,
            int fanOut,
            long quietMillis,
            long firstRetryMillis,
            long lastRetryMillis) {
        return new IndexOptions(
                sealing,
                merging,
                merging,
                rebuilding,
                listing,
                fanOut,
                quietMillis,
                firstRetryMillis,
                lastRetryMillis,
                FILTER_BYTES,
                Integer.MAX_VALUE);
    }
}
