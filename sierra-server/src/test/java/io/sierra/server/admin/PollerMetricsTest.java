package io.sierra.server.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.internal.PollerRegistry;
import io.sierra.server.internal.PollerStatus;
import io.sierra.server.internal.StateBudget;
import io.sierra.server.testing.FakeNode;
import org.junit.jupiter.api.Test;

final class PollerMetricsTest {
    @Test
    void series_areLimitedToTheMostRecentlyActivePollers() {
        PollerRegistry registry = new PollerRegistry(new StateBudget(Long.MAX_VALUE));
        PollerStatus.Origin origin = new PollerStatus.Origin(1, "", "default");
        for (int i = 0; i <= PollerMetrics.MAX_POLLERS; i++) {
            registry.named()
                    .update(
                            new PollerStatus(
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
            PollerMetrics.addTo(families, registry, node, System.nanoTime());
        }

        assertThat(families.snapshots())
                .hasSize(2)
                .allSatisfy(family ->
                        assertThat(family.getDataPoints())
                                .extracting(point -> point.getLabels().get("name"))
                                .hasSize(PollerMetrics.MAX_POLLERS)
                                .doesNotContain("p0"));
    }
}
