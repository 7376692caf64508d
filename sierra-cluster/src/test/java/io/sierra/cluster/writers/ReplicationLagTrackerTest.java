package io.sierra.cluster.writers;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.MessageKinds;
import java.time.InstantSource;
import org.junit.jupiter.api.Test;

final class ReplicationLagTrackerTest {
    private static final byte[] HEARTBEAT = {MessageKinds.HEARTBEAT};

    private final ReplicationLagTracker lags = new ReplicationLagTracker(2);
    private final ClockSkewEstimator clocks =
            new ClockSkewEstimator(2, InstantSource.system(), System::nanoTime, /* origin= */ 5);

    private void report(long lag) {
        ReplicationLagTracker other = new ReplicationLagTracker(2);
        other.set(1, lag);
        lags.onHeartbeat(1, clocks.withTimes(0, other.withLag(1, HEARTBEAT)));
    }

    @Test
    void lag_isTheLastReportedValue() {
        assertThat(lags.of(1)).isNull();
        report(7);
        assertThat(lags.of(1)).isEqualTo(7);
        report(0);
        assertThat(lags.of(1)).isZero();
        report(ReplicationLagTracker.UNKNOWN);
        assertThat(lags.of(1)).isNull();
    }

    @Test
    void lag_ofNodeWithOlderRelease_isUnknown() {
        report(7);
        lags.onHeartbeat(1, clocks.withTimes(0, HEARTBEAT));
        assertThat(lags.of(1)).isNull();
        lags.onHeartbeat(1, HEARTBEAT);
        assertThat(lags.of(1)).isNull();
    }
}
