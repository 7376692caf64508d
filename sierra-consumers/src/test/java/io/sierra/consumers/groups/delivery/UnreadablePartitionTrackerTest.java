package io.sierra.consumers.groups.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests when partition failures are reported, using a simulated clock. */
final class UnreadablePartitionTrackerTest {
    private final UnreadablePartitionTracker unreadable = new UnreadablePartitionTracker("g", 0);
    private long nowSeconds;

    private Set<Integer> after(int seconds, Set<Integer> assigned, Set<Integer> failing) {
        for (int i = 0; i < seconds; i++) {
            unreadable.check(
                    assigned,
                    id -> failing.contains(id) ? "of the test" : null,
                    TimeUnit.SECONDS.toNanos(++nowSeconds));
        }
        return unreadable.ids();
    }

    @Test
    void failureAndRecovery_areReportedOnlyAfterTheyPersist() {
        Set<Integer> assigned = Set.of(1, 2);
        assertThat(after(2, assigned, Set.of(1))).isEmpty();
        assertThat(after(1, assigned, Set.of())).isEmpty();
        assertThat(after(2, assigned, Set.of(1))).isEmpty();
        assertThat(after(2, assigned, Set.of(1, 3))).containsExactly(1);
        assertThat(after(1, assigned, Set.of())).containsExactly(1);
        assertThat(after(2, assigned, Set.of())).isEmpty();
    }

    @Test
    void reassignedPartition_isReportedUntilAMinuteAfterItsLastFailure() {
        assertThat(after(4, Set.of(1), Set.of(1))).containsExactly(1);
        assertThat(after(100, Set.of(), Set.of(1))).containsExactly(1);
        assertThat(after(59, Set.of(), Set.of())).containsExactly(1);
        assertThat(after(1, Set.of(), Set.of())).isEmpty();
    }
}
