package io.sierra.server.info;

import io.sierra.storage.concurrent.DurationCounts;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * A log-linear histogram of durations, with {@value #SUB_BUCKETS} buckets per power of two. One
 * thread records, without locking or allocating. Any thread may read slightly stale counts.
 */
public final class LatencyHistogram {
    private static final int SUB_BUCKET_BITS = 5;
    private static final int SUB_BUCKETS = 1 << SUB_BUCKET_BITS;

    /** Durations are capped just below 2^41 nanoseconds, about 37 minutes. */
    private static final int LARGEST_EXPONENT = 40;

    private static final long LARGEST_NANOS = (1L << (LARGEST_EXPONENT + 1)) - 1;

    private static final int BUCKETS = (LARGEST_EXPONENT - SUB_BUCKET_BITS + 2) * SUB_BUCKETS;

    private final AtomicLongArray counts = new AtomicLongArray(BUCKETS);

    /** Records one duration. Only one thread may record. */
    public void record(long nanos) {
        record(nanos, 1);
    }

    /** Records a duration that occurred {@code count} times. Only one thread may record. */
    public void record(long nanos, int count) {
        int bucket = bucketOf(nanos);
        counts.setRelease(bucket, counts.getPlain(bucket) + count);
    }

    /** Adds the counts of this histogram to {@code totals}, an array from {@link #newTotals}. */
    void addTo(long[] totals) {
        for (int bucket = 0; bucket < BUCKETS; bucket++) {
            totals[bucket] += counts.getAcquire(bucket);
        }
    }

    static long[] newTotals() {
        return new long[BUCKETS];
    }

    /** Returns the quantile {@code fraction}, in (0, 1], in nanoseconds; 0 without data. */
    static long percentileNanos(long[] totals, double fraction) {
        long all = 0;
        for (long count : totals) {
            all += count;
        }
        long wanted = (long) Math.ceil(all * fraction);
        long seen = 0;
        for (int bucket = 0; bucket < BUCKETS && all > 0; bucket++) {
            seen += totals[bucket];
            if (seen >= wanted) {
                return largestIn(bucket);
            }
        }
        return 0;
    }

    /** Returns the cumulative number of calls for each power-of-two bound in microseconds. */
    static SequencedMap<Long, Long> upToMicros(long[] totals) {
        SequencedMap<Long, Long> upTo = new LinkedHashMap<>();
        long micros = 1;
        long seen = 0;
        for (int bucket = 0; bucket < BUCKETS; bucket++) {
            if (totals[bucket] > 0) {
                while (TimeUnit.MICROSECONDS.toNanos(micros) < largestIn(bucket)) {
                    micros *= 2;
                }
                seen += totals[bucket];
                upTo.put(micros, seen);
            }
        }
        return upTo;
    }

    /** Converts bucket totals to the coarser buckets of {@link DurationCounts}. */
    static DurationCounts durations(long[] totals, long totalNanos) {
        DurationCounts durations = new DurationCounts();
        for (int bucket = 0; bucket < BUCKETS; bucket++) {
            if (totals[bucket] > 0) {
                durations.record(largestIn(bucket), totals[bucket], /* totalNanos= */ 0);
            }
        }
        durations.record(0, /* times= */ 0, totalNanos);
        return durations;
    }

    private static int bucketOf(long nanos) {
        long value = Math.clamp(nanos, 0, LARGEST_NANOS);
        if (value < SUB_BUCKETS) {
            return (int) value;
        }
        int shift = Long.SIZE - 1 - Long.numberOfLeadingZeros(value) - SUB_BUCKET_BITS;
        return (shift + 1) * SUB_BUCKETS + (int) (value >>> shift) - SUB_BUCKETS;
    }

    private static long largestIn(int bucket) {
        if (bucket < SUB_BUCKETS) {
            return bucket;
        }
        int shift = bucket / SUB_BUCKETS - 1;
        long first = (long) (bucket % SUB_BUCKETS + SUB_BUCKETS) << shift;
        return first + (1L << shift) - 1;
    }
}
