package io.sierra.storage.deadline;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.deadline.DeadlineTable.Entry;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class DeadlineTableTest {
    private final Random random = new Random(67);

    @Test
    void randomChanges_matchAMap() {
        DeadlineTable table = new DeadlineTable(10_000);
        Map<Long, Entry> model = new HashMap<>();
        for (int step = 0; step < 60_000; step++) {
            long key = 1L + random.nextInt(3_000);
            boolean isGrowing = step / 15_000 % 2 == 0;
            if (random.nextInt(100) < (isGrowing ? 80 : 2)) {
                Entry entry = new Entry(key, random.nextLong(1L << 43), random.nextLong(1L << 50));
                table.put(key, entry.dueMillis(), entry.sequence());
                model.put(key, entry);
            } else {
                table.remove(key, Long.MAX_VALUE);
                model.remove(key);
            }
            if (step % 1_000 == 0) {
                assertMatches(table, model);
                assertMatches(DeadlineTable.decode(table.encode(), 10_000), model);
            }
        }
    }

    private static void assertMatches(DeadlineTable table, Map<Long, Entry> model) {
        assertThat(table.size()).isEqualTo(model.size());
        assertThat(model.values()).allMatch(entry -> table.get(entry.key()).equals(entry));
        assertThat(table.earliest())
                .isEqualTo(
                        model.values().stream()
                                .mapToLong(Entry::dueMillis)
                                .min()
                                .orElse(DeadlineTable.NEVER));
        assertThat(table.due(1L << 38, Integer.MAX_VALUE, /* failedRounds= */ 0))
                .containsExactlyInAnyOrderElementsOf(
                        model.values().stream()
                                .filter(entry -> entry.dueMillis() <= 1L << 38)
                                .toList());
    }

    @Test
    void removal_keepsALaterRecord() {
        DeadlineTable table = new DeadlineTable(100);
        table.put(7, 1_000, 5);
        table.remove(7, 5);
        assertThat(table.size()).isOne();
        table.remove(7, 6);
        assertThat(table.size()).isZero();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3, 1_000_000})
    void fullTable_isCompleteBeforeItsHorizon(int distinctTimes) {
        DeadlineTable table = new DeadlineTable(100);
        long[] due = random.longs(1_000, 0, distinctTimes).toArray();
        for (int i = 0; i < due.length; i++) {
            table.put(i + 1, due[i], i);
        }

        assertThat(table.size()).isBetween(50, 100);
        assertThat(table.pending()).isEqualTo(due.length);
        assertThat(table.earliest()).isLessThanOrEqualTo(table.horizon);
        for (int i = 0; i < due.length; i++) {
            assertThat(Math.min(table.horizon, table.get(i + 1).dueMillis()))
                    .isLessThanOrEqualTo(due[i]);
        }
    }
}
