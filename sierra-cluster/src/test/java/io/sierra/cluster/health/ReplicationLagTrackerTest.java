package io.sierra.cluster.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.health.Heartbeat.Health;
import io.sierra.cluster.health.Heartbeat.Reach;
import io.sierra.cluster.health.Heartbeat.Timestamps;
import java.util.BitSet;
import org.junit.jupiter.api.Test;

final class ReplicationLagTrackerTest {
    private final ReplicationLagTracker lags = new ReplicationLagTracker(2);

    private void report(long lag) {
        ReplicationLagTracker other = new ReplicationLagTracker(2);
        other.setLag(1, lag);
        Timestamps times = new Timestamps(1, 2, 3);
        receive(
                new Heartbeat(
                                other.lagOf(1),
                                Reach.ALL_LEADERS,
                                Health.HEALTHY,
                                0,
                                new BitSet(),
                                times)
                        .encode());
    }

    private void receive(byte[] heartbeat) {
        lags.setLag(1, Heartbeat.decode(heartbeat).lag());
    }

    @Test
    void lag_isTheLastReportedValue() {
        assertThat(lags.lagOrNull(1)).isNull();
        report(7);
        assertThat(lags.lagOrNull(1)).isEqualTo(7);
        report(0);
        assertThat(lags.lagOrNull(1)).isZero();
        report(ReplicationLagTracker.UNKNOWN);
        assertThat(lags.lagOrNull(1)).isNull();
    }
}
