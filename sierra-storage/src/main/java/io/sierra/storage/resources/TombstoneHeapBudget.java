package io.sierra.storage.resources;

import io.sierra.storage.resources.HeapBudgetPlan.Share;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.LongConsumer;

/** The heap that the pending tombstones of all buckets of a store share. Thread-safe. */
public final class TombstoneHeapBudget {
    private final long limitBytes;
    private final AtomicLongArray bytesByBucket;
    private final LongConsumer onGrowth;

    /** Creates a budget that reports each change of its usage, in bytes. */
    public TombstoneHeapBudget(int buckets, long limitBytes, LongConsumer onGrowth) {
        this.onGrowth = onGrowth;
        this.limitBytes = limitBytes;
        this.bytesByBucket = new AtomicLongArray(buckets);
    }

    /** Returns the tombstones' share of the heap. Tests lower it to exercise the files. */
    public static long defaultLimitBytes() {
        return Long.getLong("sierra.tombstoneBytes", Share.TOMBSTONES.limitBytes());
    }

    public long bytesPerBucket() {
        return limitBytes / bytesByBucket.length();
    }

    public void setUsage(int bucketId, long bytes) {
        onGrowth.accept(bytes - bytesByBucket.getAndSet(bucketId, bytes));
    }

    /** Returns true if the buckets together use at least this percentage of the limit. */
    public boolean hasReachedPercent(int percent) {
        long bytes = 0;
        for (int id = 0; id < bytesByBucket.length(); id++) {
            bytes += bytesByBucket.get(id);
        }
        return bytes >= limitBytes / 100 * percent;
    }
}
