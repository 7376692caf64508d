package io.sierra.server.commands.follow;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Failures of a member's partitions, by a clock that the test sets. */
final class UnreadablePartitionsTest {
    private final UnreadablePartitions unreadable = new UnreadablePartitions("g", 0);
    private long nowSeconds;

    private Set<Integer> after(int seconds, Set<Integer> own, Set<Integer> failing) {
        for (int i = 0; i < seconds; i++) {
            unreadable.look(
                    own,
                    id -> failing.contains(id) ? "of the test" : null,
                    TimeUnit.SECONDS.toNanos(++nowSeconds));
        }
        return unreadable.ids();
    }

    @Test
    void failure_countsOnceItLasts_andUntilItIsOverForAWhile() {
        Set<Integer> own = Set.of(1, 2);
        assertThat(after(2, own, Set.of(1))).isEmpty();
        assertThat(after(1, own, Set.of())).isEmpty();
        assertThat(after(2, own, Set.of(1))).isEmpty();
        assertThat(after(2, own, Set.of(1, 3))).containsExactly(1);
        assertThat(after(1, own, Set.of())).containsExactly(1);
        assertThat(after(2, own, Set.of())).isEmpty();
    }

    @Test
    void partitionThatOthersHaveTaken_countsUntilAMinuteAfterItsFailure() {
        assertThat(after(4, Set.of(1), Set.of(1))).containsExactly(1);
        assertThat(after(100, Set.of(), Set.of(1))).containsExactly(1);
        assertThat(after(59, Set.of(), Set.of())).containsExactly(1);
        assertThat(after(1, Set.of(), Set.of())).isEmpty();
    }
}
