package io.sierra.storage.concurrent;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class DurationCountsTest {
    private static long countUpTo(DurationCounts counts, double seconds) {
        return counts.counts().get(DurationCounts.longestSeconds().indexOf(seconds));
    }

    @Test
    void record_usesInclusiveUpperBoundsAndAnOverflowBucket() {
        DurationCounts counts = new DurationCounts();
        counts.record(TimeUnit.MILLISECONDS.toNanos(1));
        counts.record(TimeUnit.MILLISECONDS.toNanos(1) + 1);
        counts.record(TimeUnit.HOURS.toNanos(1));

        assertThat(countUpTo(counts, 0.001)).isEqualTo(1);
        assertThat(countUpTo(counts, 0.0025)).isEqualTo(1);
        assertThat(countUpTo(counts, Double.POSITIVE_INFINITY)).isEqualTo(1);
        assertThat(counts.totalSeconds()).isEqualTo(3600.002000001);
    }

    @Test
    void add_sumsCountsAndDurations() {
        DurationCounts one = new DurationCounts();
        one.record(10, /* times= */ 3, /* totalNanos= */ 25);
        DurationCounts all = new DurationCounts();
        all.add(one);
        all.add(one);

        assertThat(countUpTo(all, 0.00005)).isEqualTo(6);
        assertThat(all.totalSeconds()).isEqualTo(50e-9);
    }
}
