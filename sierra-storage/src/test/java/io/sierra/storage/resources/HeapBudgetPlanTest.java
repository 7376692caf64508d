package io.sierra.storage.resources;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.resources.HeapBudgetPlan.Kind;
import io.sierra.storage.resources.HeapBudgetPlan.Share;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class HeapBudgetPlanTest {
    private final ReadCacheBudget cache = new ReadCacheBudget();

    @ParameterizedTest
    @ValueSource(longs = {64, 112, 160, 256, 512, 768, 1024, 4096})
    void retainedShares_fitIntoTheHeap(long mebibytes) {
        HeapBudgetPlan plan = new HeapBudgetPlan(mebibytes << 20);
        plan.setLimit(Share.CLIENTS, 256 << 20);
        plan.setLimit(Share.STREAM_VERSIONS, 32 << 20);
        plan.setLimit(Share.READ_CACHE, 128 << 20);
        cache.setCapacity(plan.limitBytes(Share.READ_CACHE), plan.ceilingBytes(Share.READ_CACHE));
        cache.adjustReservedBytes(
                plan.limitBytes(Share.TOMBSTONES) + plan.limitBytes(Share.DEADLINES));

        long retained = cache.capacityBytes();
        for (Share share : Share.values()) {
            if (share.kind() == Kind.RETAINED && share != Share.READ_CACHE) {
                retained += plan.limitBytes(share);
            }
        }

        assertThat(retained).isLessThan(plan.heapBytes() / 10 * 9);
    }

    @Test
    void readCache_yieldsToTombstonesInSteps_andRecovers() {
        List<Long> shrunkTo = new ArrayList<>();
        cache.setCapacity(800, 1_000);
        cache.addShrinkListener(() -> shrunkTo.add(cache.capacityBytes()));
        TombstoneHeapBudget tombstones =
                new TombstoneHeapBudget(2, 1_000, cache::adjustReservedBytes);

        for (long bytes : new long[] {200, 299, 300, 299, 300, 600}) {
            tombstones.setUsage(0, bytes);
        }
        tombstones.setUsage(1, 500);
        assertThat(shrunkTo).containsExactly(700L, 400L, 0L);

        tombstones.setUsage(0, 0);
        tombstones.setUsage(1, 210);
        assertThat(cache.capacityBytes()).isEqualTo(800);
    }

    @Test
    void readCache_countsTombstonesThatWereRecoveredBeforeItWasSized() {
        cache.adjustReservedBytes(400);
        cache.setCapacity(800, 800);

        assertThat(cache.capacityBytes()).isEqualTo(400);
    }
}
