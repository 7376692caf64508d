package io.sierra.server.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.prometheus.metrics.model.snapshots.ClassicHistogramBucket;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;
import org.junit.jupiter.api.Test;

final class LatencyHistogramBucketsTest {
    @Test
    void of_countsEachDurationInTheFirstBucketThatHoldsIt() {
        Histogram durations = new Histogram(/* numberOfSignificantValueDigits= */ 2);
        durations.recordValueWithCount(10, 3);
        durations.recordValue(990_000);
        durations.recordValue(1_000_001);
        durations.recordValue(TimeUnit.HOURS.toNanos(1));

        assertThat(
                        LatencyHistogramBuckets.of(durations).stream()
                                .filter(bucket -> bucket.getCount() > 0))
                .map(LatencyHistogramBucketsTest::describe)
                .containsExactly("5.0E-5: 3", "0.001: 1", "0.0025: 1", "Infinity: 1");
    }

    private static String describe(ClassicHistogramBucket bucket) {
        return bucket.getUpperBound() + ": " + bucket.getCount();
    }
}
