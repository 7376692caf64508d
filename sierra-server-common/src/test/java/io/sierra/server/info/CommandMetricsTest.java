package io.sierra.server.info;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CommandMetricsTest {
    private final CommandMetrics metrics = new CommandMetrics();

    @ParameterizedTest
    @ValueSource(longs = {0, 1, 31, 32, 33, 63, 64, 1_000, 123_456, 999_999_999, 1L << 40})
    void percentileOfASingleCall_approximatesItsLatency(long nanos) {
        metrics.onFinished(nanos, /* failed= */ false);

        assertThat(percentile(50)).isBetween(nanos, nanos + nanos / 16);
    }

    @Test
    void oneOutlierInAHundred_appearsOnlyAboveP99() {
        metrics.onFinished(/* count= */ 99, /* nanosEach= */ 10);
        metrics.onFinished(1_000_000, /* failed= */ false);

        assertThat(percentile(50)).isEqualTo(10);
        assertThat(percentile(99)).isEqualTo(10);
        assertThat(percentile(99.9)).isBetween(1_000_000L, 1_062_500L);
    }

    @Test
    void latencyOutOfRange_isClamped() {
        metrics.onFinished(Long.MAX_VALUE, /* failed= */ false);
        metrics.onFinished(-5, /* failed= */ false);

        assertThat(percentile(50)).isZero();
        assertThat(TimeUnit.NANOSECONDS.toMinutes(percentile(100))).isEqualTo(30);
    }

    /** Each event loop has a histogram for each command that it has seen. */
    @Test
    void histogram_isSmall() {
        assertThat(CommandMetrics.newHistogram().getEstimatedFootprintInBytes()).isLessThan(6_000);
    }

    @Test
    void percentileWithoutCalls_isZero() {
        assertThat(percentile(99)).isZero();
    }

    private long percentile(double percent) {
        CommandMetrics.Totals totals = new CommandMetrics.Totals();
        metrics.addTo(totals);
        return totals.latencies.getValueAtPercentile(percent);
    }
}
