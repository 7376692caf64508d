package io.sierra.server.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.groups.Group.Hang;
import io.sierra.server.groups.GroupMember.Wait;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Silence and hangs of members, by a clock that the test sets. */
final class MemberTimeoutTest {
    private MemberTimeout timeout = new MemberTimeout(Duration.ofSeconds(45), 0);
    private long nowSeconds;

    private static Wait waitSince(long seconds, long heardSeconds) {
        return new Wait(
                "w",
                1000 * seconds,
                TimeUnit.SECONDS.toNanos(seconds),
                TimeUnit.SECONDS.toNanos(heardSeconds));
    }

    private void lookUntil(long seconds) {
        while (nowSeconds < seconds) {
            timeout.onLook(TimeUnit.SECONDS.toNanos(++nowSeconds));
        }
    }

    @Test
    void silence_countsFromTheLastCommand_andAHangFromTheLastAcknowledgement() {
        lookUntil(54);
        assertThat(timeout.hangOf(waitSince(10, 50))).isNull();
        lookUntil(94);
        assertThat(timeout.hangOf(waitSince(10, 50))).isEqualTo(new Hang("w", 10_000));
        assertThat(timeout.isOver(waitSince(10, 50))).isFalse();
        lookUntil(95);
        assertThat(timeout.isOver(waitSince(10, 50))).isTrue();
    }

    @Test
    void zero_isNever_butHangsAreSeen() {
        timeout = new MemberTimeout(Duration.ZERO, 0);
        lookUntil(44);
        assertThat(timeout.hangOf(waitSince(0, 0))).isNull();
        lookUntil(100_000);
        assertThat(timeout.isOver(waitSince(0, 0))).isFalse();
        assertThat(timeout.hangOf(waitSince(0, 0))).isNotNull();
    }

    @Test
    void standstillOfTheServer_isNoSilenceOfItsClients() {
        nowSeconds = 99;
        lookUntil(144);
        assertThat(timeout.isOver(waitSince(0, 0))).isFalse();
        lookUntil(145);
        assertThat(timeout.isOver(waitSince(0, 0))).isTrue();
    }
}
