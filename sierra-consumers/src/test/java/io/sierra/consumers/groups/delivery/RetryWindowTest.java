package io.sierra.consumers.groups.delivery;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Tests how the number of retries follows the results of the previous batch. */
final class RetryWindowTest {
    private final RetryWindow window = new RetryWindow(/* nowNanos= */ 0);

    private void finish(int successes, int failures) {
        window.onBatch(successes + failures, successes, failures > 0, /* nowNanos= */ 0);
    }

    private void assertWindow(int busy, int idle) {
        assertThat(window.besideNewEvents(MILLISECONDS.toNanos(100))).isEqualTo(busy);
        assertThat(window.whileIdle()).isEqualTo(idle);
    }

    @Test
    void successes_doubleTheWindowFromOne_evenAfterFastRejections() {
        window.onRejected(1_000, /* elapsedNanos= */ 1);
        for (int size = 1; size <= 64; size *= 2) {
            assertWindow(size, size);
            finish(size, 0);
        }
    }

    @Test
    void smallBatch_overridesEarlierSuccesses() {
        finish(64, 0);
        finish(1, 0);
        assertWindow(2, 2);
        finish(0, 0);
        assertWindow(1, 1);
    }

    @Test
    void failure_atLeastHalvesTheWindow() {
        finish(8, 0);
        finish(15, 1);
        assertWindow(8, 8);
        finish(2, 6);
        assertWindow(2, 2);
    }

    @Test
    void failuresOfAnIdleMember_doubleUntilTheyTakeASecond() {
        window.onRejected(1, MILLISECONDS.toNanos(200));
        for (int size : new int[] {1, 2, 4, 5, 5}) {
            assertWindow(1, size);
            finish(0, size);
        }
    }

    @Test
    void batchWithoutASuccess_pausesOnlyABusyMember() {
        finish(0, 1);
        assertThat(window.besideNewEvents(MILLISECONDS.toNanos(99))).isZero();
        assertWindow(1, 1);
    }
}
