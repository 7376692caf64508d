package io.sierra.cluster.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.replica.ReplicaStateView;
import io.sierra.cluster.routing.ReadIndexCallback;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class CatchUpTrackerTest {
    private static final long TICK_NANOS = 200_000_000;

    private final List<ReadIndexCallback> requests = new ArrayList<>();
    private long now;
    private boolean isLeaderReachable = true;
    private long lastIndex;
    private long lag;
    private long replicatedEnd;
    private final CatchUpTracker tracker =
            new CatchUpTracker(
                    1,
                    _ -> isLeaderReachable,
                    _ ->
                            new ReplicaStateView(
                                    null, 1, 1, lastIndex, lastIndex, List.of(), 1, lag, null),
                    (_, receiver) -> requests.add(receiver),
                    _ -> replicatedEnd,
                    () -> now);

    private void tick(int count) {
        for (int i = 0; i < count; i++) {
            now += TICK_NANOS;
            tracker.onTick(/* isMajorityReachable= */ true);
        }
    }

    private void assertBehindUntilAnswered() {
        assertThat(tracker.isCatchingUp(0)).isTrue();
        assertThat(tracker.isCatchingUp(0)).isTrue();
        requests.removeFirst().onResult(0, null);
        assertThat(tracker.isCatchingUp(0)).isFalse();
        assertThat(requests).isEmpty();
    }

    @Test
    void slowAnswer_doesNotCount() {
        assertThat(tracker.isCatchingUp(0)).isTrue();
        tick(10);
        requests.removeFirst().onResult(0, null);
        assertBehindUntilAnswered();
    }

    @Test
    void pauseOfTheProcess_isNoticedBeforeTheNextTick() {
        assertBehindUntilAnswered();
        now += 10 * TICK_NANOS;
        assertThat(tracker.isCatchingUp(0)).isTrue();
        tick(1);
        assertBehindUntilAnswered();
    }

    @Test
    void lag_countsOnlyIfItLasts() {
        assertBehindUntilAnswered();
        lag = 10;
        for (int i = 0; i < 30; i++) {
            lastIndex += 5;
            tick(1);
        }
        assertThat(tracker.isCatchingUp(0)).isFalse();
        tick(15);
        assertBehindUntilAnswered();
    }

    @Test
    void missingLeader_isAwaitedOnlyAfterRejoining() {
        assertBehindUntilAnswered();
        isLeaderReachable = false;
        tick(1);
        assertThat(tracker.isCatchingUp(0)).isTrue();
        tick(15);
        assertThat(tracker.isCatchingUp(0)).isFalse();
        isLeaderReachable = true;
        assertBehindUntilAnswered();
    }

    @Test
    void replicaBehindTheReadIndex_isCatchingUp() {
        assertThat(tracker.isCatchingUp(0)).isTrue();
        requests.getLast().onResult(7, null);
        assertThat(tracker.isCatchingUp(0)).isTrue();

        replicatedEnd = 7;

        assertThat(tracker.isCatchingUp(0)).isFalse();
        assertThat(requests).hasSize(1);
    }
}
