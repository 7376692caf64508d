package io.sierra.server.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class NamedPollersTest {
    private static PollerStatus status(String name, boolean isPolling) {
        PollerStatus.Origin origin = new PollerStatus.Origin(1, "", "default");
        return new PollerStatus(name, /* group= */ null, origin, new long[32], 0, 0, isPolling, 0);
    }

    @Test
    void idlePollers_expireAndReleaseTheirMemory() {
        StateBudget budget = new StateBudget(1 << 20);
        PollerRegistry registry = new PollerRegistry(budget);
        registry.named().update(status("blocked", true));
        long oneEntry = budget.usedBytes();
        registry.named().update(status("idle", false));
        assertThat(registry.statuses(NamedPollers.EXPIRY_NANOS - 1)).hasSize(2);

        registry.expire(NamedPollers.EXPIRY_NANOS);

        assertThat(registry.statuses(0)).extracting(PollerStatus::name).containsExactly("blocked");
        assertThat(budget.usedBytes()).isPositive().isEqualTo(oneEntry);
    }

    @ParameterizedTest
    @ValueSource(longs = {1 << 16, Long.MAX_VALUE})
    void newNames_evictTheLeastRecentlyActive_andYieldToOtherState(long memoryBytes) {
        StateBudget budget = new StateBudget(memoryBytes);
        PollerRegistry registry = new PollerRegistry(budget);
        for (int i = 0; i < NamedPollers.MAX_POLLERS + 10; i++) {
            registry.named().update(status("steady", false));
            registry.named().update(status("p" + i, false));
        }

        List<String> names = registry.statuses(0).map(PollerStatus::name).toList();
        assertThat(names)
                .hasSizeLessThanOrEqualTo(NamedPollers.MAX_POLLERS)
                .contains("steady")
                .doesNotContain("p0");
        assertThat(budget.usedBytes()).isLessThanOrEqualTo(budget.limitBytes());
        assertThat(budget.tryReserve(budget.limitBytes())).isTrue();
        assertThat(registry.statuses(0)).isEmpty();
    }
}
