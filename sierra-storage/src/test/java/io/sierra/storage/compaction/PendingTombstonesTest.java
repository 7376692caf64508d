package io.sierra.storage.compaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.StreamId;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TombstoneSet;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.resources.TombstoneHeapBudget;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;

/** Tests when tombstones become due for compaction, and when they are released. */
final class PendingTombstonesTest {
    private static final long HOUR = 3_600_000;
    private static final long BUDGET_BYTES = 1_000_000;
    private static final long NOW = 1_700_000_000_000L;

    private final TombstoneSet hidden = new TombstoneSet();
    private final TombstoneHeapBudget budget =
            new TombstoneHeapBudget(/* buckets= */ 2, BUDGET_BYTES, _ -> {});
    private final TombstoneOverflowQueue excess =
            new TombstoneOverflowQueue(
                    new MemoryDevice(), /* bucketId= */ 0, budget.bytesPerBucket());
    private PendingTombstones waiting = within(budget);
    private long numbers;

    private PendingTombstones within(TombstoneHeapBudget heap) {
        return new PendingTombstones(
                hidden, new TombstoneSet(), excess, HOUR, heap, /* bucketId= */ 0);
    }

    private Tombstone trim(long givenMillis) {
        long number = numbers++;
        Tombstone tombstone =
                new Tombstone(
                        0,
                        number,
                        0,
                        TimeUnit.MILLISECONDS.toNanos(givenMillis),
                        StreamId.of("größe-" + number),
                        0,
                        9,
                        0,
                        9,
                        new Expiry.Trim(/* isAll= */ true, /* snapshotsEnd= */ 0));
        waiting.add(tombstone, PendingTombstone.NO_SEQUENCE, NOW);
        return tombstone;
    }

    private List<Tombstone> runBatch(long nowMillis) {
        assertThat(waiting.hasDue(nowMillis, HOUR, /* isUrgent= */ false)).isTrue();
        waiting.onDurable();
        List<Tombstone> batch = waiting.nextBatch(nowMillis, /* isUrgent= */ false);
        waiting.onBegin(/* hasExpiries= */ true, nowMillis);
        waiting.onEnd(batch, Map.of(), nowMillis);
        return batch;
    }

    @Test
    void budgetOfAllBuckets_pausesRetention_thenTrims_thenErasures_untilCompaction() {
        budget.setUsage(/* bucketId= */ 1, BUDGET_BYTES / 2);

        trimWhile(() -> !waiting.shouldPauseRetention());
        assertThat(numbers).isBetween(300L, 400L);
        assertThat(waiting.isBelowLimit(FormatFeatures.EXPIRED)).isTrue();
        trimWhile(() -> waiting.isBelowLimit(FormatFeatures.EXPIRED));
        assertThat(waiting.isBelowLimit(FormatFeatures.ERASURES)).isTrue();
        trimWhile(() -> waiting.isBelowLimit(FormatFeatures.ERASURES));
        assertThat(numbers).isBetween(750L, 850L);

        runBatch(NOW);
        waiting.rebalance(NOW + HOUR);
        assertThat(budget.hasReachedPercent(/* percent= */ 51)).isFalse();
    }

    @Test
    void budgetThatAnotherBucketHasFilled_stillAllowsAFewTombstones() {
        budget.setUsage(/* bucketId= */ 1, BUDGET_BYTES);

        trimWhile(() -> waiting.isBelowLimit(FormatFeatures.ERASURES));

        assertThat(numbers).isEqualTo(100);
    }

    private void trimWhile(BooleanSupplier condition) {
        while (condition.getAsBoolean()) {
            trim(NOW - HOUR);
        }
    }

    @Test
    void fewExpiries_areCompactedAtMostOncePerEraseDelay() {
        trim(NOW - HOUR);
        Tombstone later = trim(NOW - HOUR / 2);
        assertThat(runBatch(NOW)).hasSize(1);

        assertThat(waiting.hasDue(NOW + HOUR - 1, HOUR, /* isUrgent= */ false)).isFalse();
        assertThat(runBatch(NOW + HOUR)).containsExactly(later);
    }

    @Test
    void trims_inBucketWithManySegments_areDueOnceADay() {
        int many = CompactionThrottle.MANY_SEGMENTS;

        assertThat(hoursUntilNextBatch(/* rolled= */ many - 2, /* open= */ many - 1)).isEqualTo(1);
        assertThat(hoursUntilNextBatch(/* rolled= */ many - 1, /* open= */ many)).isEqualTo(24);
    }

    @Test
    void dailyCompactionLimit_isLiftedWhenASegmentFills() {
        int many = CompactionThrottle.MANY_SEGMENTS;

        assertThat(hoursUntilNextBatch(/* rolled= */ many, /* open= */ many + 2)).isEqualTo(1);
    }

    /** Returns how long a trim waits after a compaction has rolled the given segment. */
    private int hoursUntilNextBatch(int rolled, int open) {
        CompactionThrottle throttle = new CompactionThrottle();
        throttle.onRollRequested(rolled);
        waiting.onBegin(/* hasExpiries= */ true, NOW);
        waiting.onEnd(waiting.all(), Map.of(), NOW);
        trim(NOW);
        long interval = throttle.intervalMillis(open, HOUR);
        int hours = 0;
        while (hours < 48 && !waiting.hasDue(NOW + hours * HOUR, interval, /* isUrgent= */ false)) {
            hours++;
        }
        return hours;
    }

    /** A replica that catches up receives every tombstone ever written, without any limit. */
    @Test
    void manyOverdueExpiries_startCompactionImmediately() {
        waiting = within(new TombstoneHeapBudget(/* buckets= */ 1, 100 * BUDGET_BYTES, _ -> {}));
        trim(NOW - HOUR);
        runBatch(NOW);
        for (int i = 0; i < 20_000; i++) {
            trim(NOW - HOUR);
        }
        trim(NOW);

        assertThat(runBatch(NOW + 1_000)).hasSize(20_000);
        waiting.rebalance(NOW + 62_000);
        assertThat(hidden.inMemoryCount()).isEqualTo(1);
    }

    @Test
    void slowCompaction_isReportedAsLateWhenMoreExpiriesAreDue() {
        trim(NOW - HOUR);
        waiting.onDurable();
        List<Tombstone> batch = waiting.nextBatch(NOW, /* isUrgent= */ false);
        waiting.onBegin(/* hasExpiries= */ true, NOW);
        assertThat(waiting.isLate(NOW + 2 * HOUR)).isFalse();

        trim(NOW - HOUR / 2);

        assertThat(waiting.isLate(NOW + HOUR)).isFalse();
        assertThat(waiting.isLate(NOW + HOUR + 1)).isTrue();
        waiting.onEnd(batch, Map.of(), NOW + 2 * HOUR);
        assertThat(waiting.isLate(NOW + 2 * HOUR)).isFalse();
    }

    @Test
    void expiryWithAFutureTimestamp_isDueAfterTheNormalDelay() {
        Tombstone ahead = trim(NOW + 1_000 * HOUR);

        assertThat(waiting.hasDue(NOW + HOUR - 1, HOUR, /* isUrgent= */ false)).isFalse();
        assertThat(runBatch(NOW + HOUR)).containsExactly(ahead);
    }
}
