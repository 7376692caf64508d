package io.sierra.client.internal.aggregate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.client.UnavailableException;
import io.sierra.client.internal.aggregate.ConflictRetryQueue.Participant;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ConflictRetryQueueTest {
    @Test
    void interruptedWaiters_neitherEndTheCurrentTurn_norLeaveAQueue() {
        ConflictRetryQueue turns = new ConflictRetryQueue(Duration.ofHours(1));
        try (Participant holder = turns.participant()) {
            holder.awaitTurn("a");
            assertThat(turns.participant().awaitTurnIfContended("b")).isFalse();
            for (int i = 0; i < 5_000; i++) { // enough to overflow the stack of a recursive release
                try (Participant waiter = turns.participant()) {
                    Thread.currentThread().interrupt();
                    assertThatThrownBy(() -> waiter.awaitTurnIfContended("a"))
                            .isInstanceOf(UnavailableException.class);
                    assertThat(Thread.interrupted()).isTrue();
                }
            }
        }

        assertThat(turns.participant().awaitTurnIfContended("a")).isFalse();
    }

    @Test
    void nestedCommand_continuesOnceTheOuterTurnIsOverdue() {
        Duration maxTurn = Duration.ofMillis(20);
        ConflictRetryQueue turns = new ConflictRetryQueue(maxTurn);
        long startNanos = System.nanoTime();
        try (Participant outer = turns.participant();
                Participant nested = turns.participant()) {
            outer.awaitTurn("a");
            nested.awaitTurn("a");

            assertThat(outer.wasReleased()).isFalse();
            assertThat(nested.wasReleased()).isTrue();
        }

        assertThat(System.nanoTime() - startNanos).isGreaterThanOrEqualTo(maxTurn.toNanos());
    }
}
