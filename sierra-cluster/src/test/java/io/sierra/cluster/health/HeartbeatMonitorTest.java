package io.sierra.cluster.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class HeartbeatMonitorTest {
    private static final long MILLI = 1_000_000;
    private static final List<Integer> OTHERS = List.of(1, 2);

    private final List<Integer> recipients = new ArrayList<>();
    private final List<Integer> silent = new ArrayList<>();
    private final HeartbeatMonitor heartbeats =
            new HeartbeatMonitor(/* maxNodes= */ 3, recipients::add, silent::add);

    private void pass(long fromMillis, long toMillis) {
        for (long millis = fromMillis; millis < toMillis; millis += 50) {
            heartbeats.onTick(millis * MILLI, OTHERS);
        }
    }

    @Test
    void heartbeats_areSentFourTimesPerSecond() {

        pass(2_000, 3_000);
        assertThat(recipients).containsExactly(1, 2, 1, 2, 1, 2, 1, 2);
    }

    @Test
    void silentNode_isReportedOncePerSilence() {
        heartbeats.onMessage(1, 1_000 * MILLI);
        pass(1_000, 1_700);
        assertThat(silent).isEmpty();
        pass(1_700, 5_000);
        assertThat(silent).containsExactly(1);
        heartbeats.onMessage(1, 5_000 * MILLI);
        pass(5_000, 8_000);
        assertThat(silent).containsExactly(1, 1);
    }

    @Test
    void nodeThatNeverSentAMessage_isNotReportedAsSilent() {
        pass(1_000, 9_000);
        assertThat(silent).isEmpty();
    }
}
