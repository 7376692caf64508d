package io.sierra.consumers.subscription;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class HeartbeatTimerTest {
    private static final long INTERVAL = 100;
    private static final long TIMEOUT = 1_000;

    private long now = Long.MAX_VALUE - INTERVAL; // starts near overflow
    private final HeartbeatTimer heartbeat = new HeartbeatTimer(INTERVAL, TIMEOUT, () -> now);

    @Test
    void disabledHeartbeat_isNeverDueAndNeedsNoTimer() {
        HeartbeatTimer none = new HeartbeatTimer(0, TIMEOUT, () -> now);
        assertThat(none.isDue()).isFalse();
        assertThat(none.needsTimer()).isFalse();
    }

    @Test
    void isDue_afterAnIdleInterval_isTrue() {
        now += INTERVAL - 1;
        assertThat(heartbeat.isDue()).isFalse();
        assertThat(heartbeat.nextCheckNanos()).isEqualTo(1);
        now++;
        assertThat(heartbeat.isDue()).isTrue();
        heartbeat.onSent();
        assertThat(heartbeat.isDue()).isFalse();
        assertThat(heartbeat.nextCheckNanos()).isEqualTo(INTERVAL);
    }

    @Test
    void nextCheck_withLongInterval_isATenthOfTheTimeout() {
        HeartbeatTimer slow = new HeartbeatTimer(100 * TIMEOUT, TIMEOUT, () -> now);
        assertThat(slow.nextCheckNanos()).isEqualTo(TIMEOUT / 10);
    }

    @Test
    void hasTimedOut_onlyAfterContinuousIsolation() {
        assertThat(heartbeat.hasTimedOut(true)).isFalse();
        now += TIMEOUT - 1;
        assertThat(heartbeat.hasTimedOut(true)).isFalse();
        assertThat(heartbeat.hasTimedOut(false)).isFalse();
        now += TIMEOUT;
        assertThat(heartbeat.hasTimedOut(true)).isFalse();
        now += TIMEOUT;
        assertThat(heartbeat.hasTimedOut(true)).isTrue();
    }

    @Test
    void needsTimer_isTrueOnceUntilTheTimerFires() {
        assertThat(heartbeat.needsTimer()).isTrue();
        assertThat(heartbeat.needsTimer()).isFalse();
        heartbeat.onTimer();
        assertThat(heartbeat.needsTimer()).isTrue();
    }
}
