package io.sierra.server.admin;

import io.prometheus.metrics.model.snapshots.Labels;
import io.sierra.cluster.Node;
import io.sierra.consumers.monitoring.ConsumerLagCalculator;
import io.sierra.consumers.monitoring.FeedConsumerRegistry;
import io.sierra.server.state.KnownPartitionEndsCheck;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Exports Prometheus metrics for the named consumers that poll the event feed ({@code EFEED}) on
 * this node. Never blocks on other nodes.
 */
final class FeedConsumerMetrics {
    /** Bounds the number of series, because clients choose the names. */
    static final int MAX_POLLERS = 1000;

    private FeedConsumerMetrics() {}

    static void addTo(
            MetricFamilyBuilder out, FeedConsumerRegistry pollers, Node node, long nowNanos) {
        boolean isLagKnown =
                KnownPartitionEndsCheck.areAllEndsKnown(node)
                        && Arrays.stream(node.partitionIds())
                                .allMatch(id -> node.reader().cachedJumps(id) != null);
        long[] ends = node.reader().localOnly().watermarks(node.partitioning());
        ConsumerLagCalculator lag =
                ConsumerLagCalculator.forAnyStart(node.reader().localOnly(), ends);
        Map<Labels, Number> lags = new TreeMap<>();
        Map<Labels, Number> idleTimes = new TreeMap<>();
        pollers.statuses(nowNanos)
                .limit(MAX_POLLERS)
                .forEach(poller -> {
                    String group = Objects.requireNonNullElse(poller.group(), "");
                    Labels labels = Labels.of("group", group, "name", poller.name());
                    if (isLagKnown) {
                        lags.put(labels, lag.lagOf(poller.progress(ends)));
                    }
                    idleTimes.put(labels, poller.idleNanos(nowNanos) / 1e9);
                });
        out.gauges(
                "poller_lag_events",
                "Consumer lag: events that a named EFEED consumer has not confirmed. The group is"
                        + " empty unless the consumer is a member of a group.",
                lags);
        out.gauges(
                "poller_idle_seconds",
                "Time since the last poll of a named EFEED consumer; 0 during a poll.",
                idleTimes);
    }
}
