package io.sierra.server.connection;

/**
 * Chooses how many queued read requests one thread of the {@link ReaderPool} takes at a time, and
 * whether it prefetches their data. Batches pay off only for cached data. After a prefetch that hit
 * the disk, the thread therefore temporarily takes only its fair share of the queue and stops
 * prefetching, so that disk reads run in parallel on all threads. Where a prefetch itself reads
 * concurrently, the pool continues to prefetch. Not thread-safe.
 */
final class ReadBatchSizer {
    /** The minimum batch size, about 50 microseconds of work, even if other threads are idle. */
    static final int MIN_BATCH = 16;

    static final int MAX_BATCH = 32;

    /** A prefetch that takes longer than this per read is assumed to have hit the disk. */
    static final long MAX_FETCH_NANOS_PER_READ = 20_000;

    /** Number of batches that skip prefetching after a prefetch hit the disk. */
    static final int COLD_BATCHES = 64;

    private int coldBatches;

    /** Returns how many queued reads the next batch takes even if other threads are idle. */
    int minBatch() {
        return coldBatches > 0 ? 1 : MIN_BATCH;
    }

    /** Starts a batch, and returns true if its reads should be prefetched. */
    boolean begin(int reads) {
        if (coldBatches > 0) {
            coldBatches--;
            return false;
        }
        return reads > 1;
    }

    void onFetched(int reads, long fetchNanos) {
        if (fetchNanos > reads * MAX_FETCH_NANOS_PER_READ) {
            coldBatches = COLD_BATCHES;
        }
    }
}
