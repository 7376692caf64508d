package io.sierra.consumers.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.state.StateMemoryBudget;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class NamedFeedConsumersTest {
    private static FeedConsumerStatus status(String name, boolean isPolling) {
        FeedConsumerStatus.Origin origin = new FeedConsumerStatus.Origin(1, "", "default");
        return new FeedConsumerStatus(
                name, /* group= */ null, origin, new long[32], 0, 0, isPolling, 0);
    }

    @Test
    void idlePollers_expireAndReleaseTheirMemory() {
        StateMemoryBudget budget = new StateMemoryBudget(1 << 20);
        FeedConsumerRegistry registry = new FeedConsumerRegistry(budget);
        registry.namedConsumers().update(status("blocked", true));
        long oneEntry = budget.usedBytes();
        registry.namedConsumers().update(status("idle", false));
        assertThat(registry.statuses(NamedFeedConsumers.EXPIRY_NANOS - 1)).hasSize(2);

        registry.expireIdleConsumers(NamedFeedConsumers.EXPIRY_NANOS);

        assertThat(registry.statuses(0))
                .extracting(FeedConsumerStatus::name)
                .containsExactly("blocked");
        assertThat(budget.usedBytes()).isPositive().isEqualTo(oneEntry);
    }

    @ParameterizedTest
    @ValueSource(longs = {1 << 16, Long.MAX_VALUE})
    void newNames_evictTheLeastRecentlyActive_andYieldToOtherState(long memoryBytes) {
        StateMemoryBudget budget = new StateMemoryBudget(memoryBytes);
        FeedConsumerRegistry registry = new FeedConsumerRegistry(budget);
        for (int i = 0; i < NamedFeedConsumers.MAX_POLLERS + 10; i++) {
            registry.namedConsumers().update(status("steady", false));
            registry.namedConsumers().update(status("p" + i, false));
        }

        List<String> names = registry.statuses(0).map(FeedConsumerStatus::name).toList();
        assertThat(names)
                .hasSizeLessThanOrEqualTo(NamedFeedConsumers.MAX_POLLERS)
                .contains("steady")
                .doesNotContain("p0");
        assertThat(budget.usedBytes()).isLessThanOrEqualTo(budget.limitBytes());
        assertThat(budget.tryReserve(budget.limitBytes())).isTrue();
        assertThat(registry.statuses(0)).isEmpty();
    }
}
