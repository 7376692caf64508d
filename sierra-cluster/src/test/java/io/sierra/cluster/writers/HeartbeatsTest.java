package io.sierra.cluster.writers;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.MessageKinds;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class HeartbeatsTest {
    private static final long MILLI = 1_000_000;
    private static final List<Integer> OTHERS = List.of(1, 2);

    private final List<Integer> told = new ArrayList<>();
    private final List<Integer> silent = new ArrayList<>();
    private final Heartbeats signs =
            new Heartbeats(
                    /* maxNodes= */ 3,
                    (node, message) -> {
                        assertThat(message).containsExactly(MessageKinds.HEARTBEAT);
                        return told.add(node);
                    },
                    silent::add);

    private void pass(long fromMillis, long toMillis, boolean isTold) {
        for (long millis = fromMillis; millis < toMillis; millis += 50) {
            signs.onTick(millis * MILLI, OTHERS, isTold);
        }
    }

    @Test
    void others_hearFourTimesASecond_ifTheyUnderstand() {
        pass(1_000, 2_000, /* isTold= */ false);
        assertThat(told).isEmpty();
        pass(2_000, 3_000, /* isTold= */ true);
        assertThat(told).containsExactly(1, 2, 1, 2, 1, 2, 1, 2);
    }

    @Test
    void silentNode_isToldOnce_untilItSpeaksAgain() {
        signs.onMessage(1, 1_000 * MILLI);
        pass(1_000, 1_700, /* isTold= */ true);
        assertThat(silent).isEmpty();
        pass(1_700, 5_000, /* isTold= */ true);
        assertThat(silent).containsExactly(1);
        signs.onMessage(1, 5_000 * MILLI);
        pass(5_000, 8_000, /* isTold= */ true);
        assertThat(silent).containsExactly(1, 1);
    }

    @Test
    void nodeThatWasNeverHeard_isNotSilent() {
        pass(1_000, 9_000, /* isTold= */ true);
        assertThat(silent).isEmpty();
    }
}
