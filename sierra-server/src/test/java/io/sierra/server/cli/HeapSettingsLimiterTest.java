package io.sierra.server.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.resources.HeapBudgetPlan;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class HeapSettingsLimiterTest {
    private static final long MIB = 1 << 20;

    @Test
    void defaultHeap_keepsDefaultLimits() {
        HeapSettingsLimiter heap = new HeapSettingsLimiter(new HeapBudgetPlan(512 * MIB));

        assertThat(heap.clientBytes(256 * MIB)).isEqualTo(256 * MIB);
        assertThat(heap.cacheBytes(32 * MIB)).isEqualTo(32 * MIB);
        assertThat(heap.connections(10_000)).isEqualTo(10_000);
    }

    @Test
    void smallHeap_reducesLimitsToFit() {
        HeapSettingsLimiter heap = new HeapSettingsLimiter(new HeapBudgetPlan(128 * MIB));

        assertThat(heap.clientBytes(256 * MIB)).isEqualTo(48 * MIB);
        assertThat(heap.clientBytes(MIB)).isEqualTo(MIB);
        assertThat(heap.cacheBytes(32 * MIB)).isEqualTo(8 * MIB);
        assertThat(heap.connections(10_000)).isEqualTo(3072);
    }

    @ParameterizedTest
    @CsvSource({"64, 256, 0", "112, 256, 1", "512, 256, 13", "768, 256, 128", "768, 384, 21"})
    void readCache_getsWhatTheOtherBudgetsLeave(long heap, long clients, long expected) {
        assertThat(
                        new HeapSettingsLimiter(new HeapBudgetPlan(heap * MIB))
                                        .configure(128 * MIB, clients * MIB, 32 * MIB)
                                / MIB)
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(longs = {64, 128, 256, 512, 4096})
    void budgets_addUpToLessThanTheHeap(long mebibytes) {
        HeapSettingsLimiter heap = new HeapSettingsLimiter(new HeapBudgetPlan(mebibytes * MIB));
        long shares =
                heap.clientBytes(Long.MAX_VALUE)
                        + heap.cacheBytes(Long.MAX_VALUE)
                        + heap.indexBytes();

        assertThat(shares).isLessThanOrEqualTo(heap.bytes() * 13 / 16);
        assertThat(heap.clientBytes(Long.MAX_VALUE)).isGreaterThanOrEqualTo(8 * MIB);
    }
}
