package io.sierra.cluster.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests clock offset estimation between two nodes on a simulated timeline. */
final class ClockSkewEstimatorTest {
    private long passedMillis = 1_000_000;

    private final class ClockedNode {
        final int index;
        final ClockSkewEstimator clocks;
        long skewMillis;

        /** Gives each node's monotonic clock a different origin. */
        ClockedNode(int index, long origin) {
            this.index = index;
            this.clocks =
                    new ClockSkewEstimator(
                            2,
                            () -> Instant.ofEpochMilli(passedMillis + skewMillis),
                            () -> TimeUnit.MILLISECONDS.toNanos(passedMillis + 7_000L * index),
                            origin);
        }

        void beat(ClockedNode other, long latencyMillis) {
            Heartbeat.Timestamps heartbeat = clocks.timestampsFor(other.index);
            passedMillis += latencyMillis;
            other.clocks.onHeartbeat(index, heartbeat);
        }
    }

    private final ClockedNode one = new ClockedNode(0, Long.MAX_VALUE - 5);
    private final ClockedNode two = new ClockedNode(1, Long.MIN_VALUE / 3);

    private void talk(int times, long latencyMillis) {
        for (int i = 0; i < times; i++) {
            one.beat(two, latencyMillis);
            passedMillis += 125;
            two.beat(one, latencyMillis);
            passedMillis += 125;
        }
    }

    @Test
    void oneHourSkew_isMeasuredByBothNodes_accurateToNetworkLatency() {
        two.skewMillis = 3_600_000;
        assertThat(one.clocks.clockSkewMillis(1)).isNull();
        talk(2, 3);
        assertThat(one.clocks.clockSkewMillis(1)).isBetween(3_599_990L, 3_600_000L);
        assertThat(two.clocks.clockSkewMillis(0)).isBetween(-3_600_000L, -3_599_990L);
    }

    @Test
    void slowNetwork_isNotMistakenForClockSkew() {
        talk(3, 900);
        assertThat(one.clocks.clockSkewMillis(1)).isZero();
        assertThat(two.clocks.clockSkewMillis(0)).isZero();
    }

    /** Heartbeats sent while the receiver was paused arrive when it resumes. */
    @Test
    void pausedProcess_isNotMistakenForClockSkew() {
        talk(2, 1);
        Heartbeat.Timestamps late = one.clocks.timestampsFor(1);
        for (int pauseMillis : new int[] {20_000, 200_000}) {
            passedMillis += pauseMillis;
            two.clocks.onHeartbeat(0, late);
            assertThat(two.clocks.clockSkewMillis(0)).isZero();
            two.beat(one, 1);
            assertThat(one.clocks.clockSkewMillis(1)).isZero();
        }
    }

    @Test
    void heartbeatMeantForPreviousProcess_leavesSkewUnknown() {
        talk(2, 1);
        ClockedNode restarted = new ClockedNode(0, 12_345);
        two.beat(restarted, 1);
        assertThat(restarted.clocks.clockSkewMillis(1)).isNull();
        restarted.beat(two, 1);
        two.beat(restarted, 1);
        assertThat(restarted.clocks.clockSkewMillis(1)).isZero();
    }
}
