package io.sierra.storage.internal;

import java.util.concurrent.atomic.AtomicLongArray;

/** The heap that the pending tombstones of all buckets of a store share. Thread-safe. */
public final class TombstoneBudget {
    private static final int HEAP_DIVISOR = 8;

    private final long limitBytes;
    private final AtomicLongArray bytesByBucket;

    public TombstoneBudget(int buckets, long limitBytes) {
        this.limitBytes = limitBytes;
        this.bytesByBucket = new AtomicLongArray(buckets);
    }

    /** Returns a budget of an eighth of this process's heap. */
    public static TombstoneBudget ofHeap(int buckets) {
        return new TombstoneBudget(buckets, Runtime.getRuntime().maxMemory() / HEAP_DIVISOR);
    }

    /** Records a bucket's current usage. Committed tombstones count even beyond the limit. */
    public void set(int bucketId, long bytes) {
        bytesByBucket.set(bucketId, bytes);
    }

    /** Returns true if the buckets together use at least this percentage of the limit. */
    public boolean hasReached(int percent) {
        long bytes = 0;
        for (int id = 0; id < bytesByBucket.length(); id++) {
            bytes += bytesByBucket.get(id);
        }
        return bytes >= limitBytes / 100 * percent;
    }
}
