package io.sierra.storage.concurrent;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A histogram of durations. One thread records, without locks or allocation. Any thread may read,
 * and sees counts that may be slightly stale.
 */
public final class DurationCounts {
    /** Inclusive upper bounds of the histogram buckets. One more bucket holds longer durations. */
    private static final long[] LONGEST_MICROS = {
        50,
        100,
        250,
        500,
        1_000,
        2_500,
        5_000,
        10_000,
        25_000,
        50_000,
        100_000,
        250_000,
        500_000,
        1_000_000,
        2_500_000,
        5_000_000,
        10_000_000
    };

    private final AtomicLongArray counts = new AtomicLongArray(LONGEST_MICROS.length + 1);
    private final Counter nanos = new Counter();

    /** Returns the upper bound of each histogram bucket in seconds; the last is infinite. */
    public static List<Double> longestSeconds() {
        return Stream.concat(
                        Arrays.stream(LONGEST_MICROS).mapToObj(micros -> micros / 1e6),
                        Stream.of(Double.POSITIVE_INFINITY))
                .toList();
    }

    public void record(long durationNanos) {
        record(durationNanos, 1, durationNanos);
    }

    /**
     * Records several durations of similar length.
     *
     * @param longestNanos the longest duration, which selects the histogram bucket
     * @param times the number of durations
     * @param totalNanos the sum of the durations
     */
    public void record(long longestNanos, long times, long totalNanos) {
        int index = 0;
        while (index < LONGEST_MICROS.length
                && longestNanos > TimeUnit.MICROSECONDS.toNanos(LONGEST_MICROS[index])) {
            index++;
        }
        counts.setRelease(index, counts.getPlain(index) + times);
        nanos.add(totalNanos);
    }

    public void add(DurationCounts others) {
        for (int index = 0; index < counts.length(); index++) {
            counts.setRelease(index, counts.getPlain(index) + others.counts.getAcquire(index));
        }
        nanos.add(others.nanos.get());
    }

    /** Returns the count of each histogram bucket, in the order of {@link #longestSeconds}. */
    public List<Long> counts() {
        return IntStream.range(0, counts.length()).mapToObj(counts::getAcquire).toList();
    }

    public double totalSeconds() {
        return nanos.get() / 1e9;
    }
}
