package io.sierra.consumers.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.consumers.groups.state.GroupMember.Wait;
import io.sierra.consumers.groups.state.MemberStall;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class MemberTimeoutDetectorTest {
    private MemberTimeoutDetector timeout = new MemberTimeoutDetector(Duration.ofSeconds(45), 0);
    private long nowSeconds;

    private static Wait waitSince(long seconds, long heardSeconds) {
        return new Wait(
                "w",
                1000 * seconds,
                TimeUnit.SECONDS.toNanos(seconds),
                TimeUnit.SECONDS.toNanos(heardSeconds));
    }

    private void advanceTo(long seconds) {
        while (nowSeconds < seconds) {
            timeout.setTime(TimeUnit.SECONDS.toNanos(++nowSeconds));
        }
    }

    @Test
    void timeoutIsMeasuredFromLastCommand_andStallFromLastAcknowledgement() {
        advanceTo(54);
        assertThat(timeout.stallOf(waitSince(10, 50))).isNull();
        advanceTo(94);
        assertThat(timeout.stallOf(waitSince(10, 50))).isEqualTo(new MemberStall("w", 10_000));
        assertThat(timeout.hasExpired(waitSince(10, 50))).isFalse();
        advanceTo(95);
        assertThat(timeout.hasExpired(waitSince(10, 50))).isTrue();
    }

    @Test
    void namedMember_isAbandonedEvenWithZeroTimeout_butLaterIfItHasEvents() {
        timeout = new MemberTimeoutDetector(Duration.ZERO, 0);
        advanceTo(44);
        assertThat(timeout.isAbandoned(0, /* hasUnacknowledged= */ false)).isFalse();
        advanceTo(45);
        assertThat(timeout.isAbandoned(0, /* hasUnacknowledged= */ false)).isTrue();
        advanceTo(3599);
        assertThat(timeout.isAbandoned(0, /* hasUnacknowledged= */ true)).isFalse();
        advanceTo(3600);
        assertThat(timeout.isAbandoned(0, /* hasUnacknowledged= */ true)).isTrue();
    }

    @Test
    void zeroTimeout_neverExpires_butStallsAreDetected() {
        timeout = new MemberTimeoutDetector(Duration.ZERO, 0);
        advanceTo(44);
        assertThat(timeout.stallOf(waitSince(0, 0))).isNull();
        advanceTo(100_000);
        assertThat(timeout.hasExpired(waitSince(0, 0))).isFalse();
        assertThat(timeout.stallOf(waitSince(0, 0))).isNotNull();
    }

    @Test
    void serverPause_doesNotCountTowardsTimeout() {
        nowSeconds = 99;
        advanceTo(144);
        assertThat(timeout.hasExpired(waitSince(0, 0))).isFalse();
        advanceTo(145);
        assertThat(timeout.hasExpired(waitSince(0, 0))).isTrue();
    }
}
