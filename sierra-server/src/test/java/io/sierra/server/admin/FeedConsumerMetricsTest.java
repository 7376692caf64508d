package io.sierra.server.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.consumers.monitoring.FeedConsumerRegistry;
import io.sierra.consumers.monitoring.FeedConsumerStatus;
import io.sierra.server.state.StateMemoryBudget;
import io.sierra.server.testing.FakeNode;
import org.junit.jupiter.api.Test;

final class FeedConsumerMetricsTest {
    @Test
    void series_areLimitedToTheMostRecentlyActivePollers() {
        FeedConsumerRegistry registry =
                new FeedConsumerRegistry(new StateMemoryBudget(Long.MAX_VALUE));
        FeedConsumerStatus.Origin origin = new FeedConsumerStatus.Origin(1, "", "default");
        for (int i = 0; i <= FeedConsumerMetrics.MAX_POLLERS; i++) {
            registry.namedConsumers()
                    .update(
                            new FeedConsumerStatus(
                                    "p" + i,
                                    /* group= */ null,
                                    origin,
                                    new long[1],
                                    0,
                                    0,
                                    /* isPolling= */ true,
                                    0));
        }
        MetricFamilyBuilder families = new MetricFamilyBuilder();

        try (FakeNode node = new FakeNode()) {
            FeedConsumerMetrics.addTo(families, registry, node, System.nanoTime());
        }

        assertThat(families.snapshots())
                .hasSize(2)
                .allSatisfy(family ->
                        assertThat(family.getDataPoints())
                                .extracting(point -> point.getLabels().get("name"))
                                .hasSize(FeedConsumerMetrics.MAX_POLLERS)
                                .doesNotContain("p0"));
    }
}
