package io.sierra.client.internal.aggregate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.client.ClientFixtures;
import io.sierra.client.UnavailableException;
import io.sierra.client.internal.aggregate.StreamTurns.Participant;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class StreamTurnsTest {
    @Test
    void interruptedWaiters_neitherEndTheCurrentTurn_norLeaveAQueue() {
        StreamTurns turns = new StreamTurns(Duration.ofHours(1), ClientFixtures.EXCEPTIONS);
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
        StreamTurns turns = new StreamTurns(maxTurn, ClientFixtures.EXCEPTIONS);
        long startNanos = System.nanoTime();
        try (Participant outer = turns.participant();
                Participant nested = turns.participant()) {
            outer.awaitTurn("a");
            nested.awaitTurn("a");
        }

        assertThat(System.nanoTime() - startNanos).isGreaterThanOrEqualTo(maxTurn.toNanos());
    }
}
