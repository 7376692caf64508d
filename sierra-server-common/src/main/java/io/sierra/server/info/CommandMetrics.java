package io.sierra.server.info;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import org.HdrHistogram.AtomicHistogram;
import org.HdrHistogram.Histogram;

/** Counters of one command on one event loop. Written by that loop, read by any thread. */
final class CommandMetrics {
    private static final int CALLS = 0;
    private static final int NANOS = 1;
    private static final int REJECTED = 2;
    private static final int FAILED = 3;
    private static final int COUNTERS = 4;

    /** Longer latencies count as this one. */
    private static final long MAX_NANOS = TimeUnit.MINUTES.toNanos(30);

    /**
     * One digit gives 16 buckets per power of two, in 5 KB. Two digits take 36 KB for each command
     * and event loop, which exhausts a small heap on a machine with many cores.
     */
    private static final int SIGNIFICANT_DIGITS = 1;

    private final AtomicLongArray counters = new AtomicLongArray(COUNTERS);
    private final Histogram latencies = new AtomicHistogram(MAX_NANOS, SIGNIFICANT_DIGITS);

    /** Returns an empty histogram for sums of latencies, in nanoseconds. */
    static Histogram newHistogram() {
        return new Histogram(MAX_NANOS, SIGNIFICANT_DIGITS);
    }

    void onFinished(long nanos, boolean failed) {
        onFinished(1, nanos);
        if (failed) {
            add(FAILED, 1);
        }
    }

    void onFinished(int count, long nanosEach) {
        add(CALLS, count);
        add(NANOS, count * nanosEach);
        latencies.recordValueWithCount(Math.clamp(nanosEach, 0, MAX_NANOS), count);
    }

    void onRejected() {
        add(REJECTED, 1);
    }

    void addTo(Totals totals) {
        totals.calls += counters.getAcquire(CALLS);
        totals.nanos += counters.getAcquire(NANOS);
        totals.rejected += counters.getAcquire(REJECTED);
        totals.failed += counters.getAcquire(FAILED);
        totals.latencies.add(latencies);
    }

    private void add(int counter, long amount) {
        counters.setRelease(counter, counters.getPlain(counter) + amount);
    }

    /** A command's counters, summed over all event loops. */
    static final class Totals {
        long calls;
        long nanos;
        long rejected;
        long failed;
        final Histogram latencies = newHistogram();
    }
}
