package io.sierra.cluster.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class UserListTrackerTest {
    private static final Duration BOUND = Duration.ofSeconds(10);

    private final Set<Integer> nodes = new HashSet<>(Set.of(0, 1, 2, 3, 4));
    private final Set<Integer> heard = new HashSet<>(nodes);
    private long nowNanos = Long.MAX_VALUE - 1; // the clock may overflow
    private final UserListTracker tracker =
            new UserListTracker(0, () -> nodes, heard::contains, () -> {}, BOUND, () -> nowNanos);

    private void hear(int node, long version) {
        tracker.onHeartbeat(node, version, /* ageNanos= */ 0);
        tracker.onTick();
    }

    private void pass(Duration time) {
        nowNanos += time.toNanos();
        tracker.onTick();
    }

    @ParameterizedTest
    @CsvSource({
        "5, 5, 5, true",
        "5, 4, 0, true",
        "5, 5, 6, false",
        "5, 5, " + UserListTracker.UNKNOWN + ", false",
        "5, 5, " + UserListTracker.UNTRACKED + ", true",
        UserListTracker.UNKNOWN + ", 0, " + UserListTracker.UNTRACKED + ", false"
    })
    void threeOfFiveNodes_confirm_unlessOneMayKnowMore(
            long own, long second, long third, boolean isConfirmed) {
        tracker.announce(own);
        hear(1, second);
        assertThat(tracker.isConfirmed()).isFalse();

        hear(2, third);
        assertThat(tracker.isConfirmed()).isEqualTo(isConfirmed);
    }

    @Test
    void twoOfFourNodes_confirm_butAcknowledgeNoChange() {
        nodes.remove(4);
        tracker.announce(5);
        hear(1, 5);

        assertThat(tracker.isConfirmed()).isTrue();
        assertThat(tracker.isKnownToMajority(5)).isFalse();
    }

    @Test
    void confirmation_endsABoundAfterItsOldestReport_evenWithoutATick() {
        tracker.announce(5);
        hear(1, 5);
        pass(Duration.ofSeconds(4));
        hear(2, 5);
        assertThat(tracker.needsBarrier()).isFalse();
        pass(Duration.ofSeconds(5));
        assertThat(tracker.needsBarrier()).isTrue();
        assertThat(tracker.isConfirmed()).isTrue();

        nowNanos += Duration.ofSeconds(1).toNanos();
        assertThat(tracker.isConfirmed()).isFalse();
    }

    @Test
    void heartbeatsThatWaitedForAFrozenNode_confirmNothing() {
        tracker.announce(5);
        tracker.onHeartbeat(1, 5, BOUND.toNanos());
        tracker.onHeartbeat(2, 5, Long.MAX_VALUE);
        tracker.onTick();

        assertThat(tracker.isConfirmed()).isFalse();
    }

    @Test
    void barrier_confirmsAsOfItsStart() {
        Runnable confirm = tracker.beginBarrierConfirmation();
        pass(Duration.ofSeconds(9));
        confirm.run();
        assertThat(tracker.isConfirmed()).isTrue();

        pass(Duration.ofSeconds(1));
        assertThat(tracker.isConfirmed()).isFalse();
    }

    @Test
    void majority_countsHeardNodesThatHaveTheVersionOrTrackNone() {
        tracker.announce(6);
        hear(1, 6);
        hear(2, 5);
        hear(3, UserListTracker.UNKNOWN);
        assertThat(tracker.isKnownToMajority(6)).isFalse();

        hear(4, UserListTracker.UNTRACKED);
        assertThat(tracker.isKnownToMajority(6)).isTrue();

        heard.remove(4);
        assertThat(tracker.isKnownToMajority(6)).isFalse();
    }
}
