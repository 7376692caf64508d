package io.sierra.server.admin;

import io.prometheus.metrics.model.snapshots.Labels;
import io.sierra.consumers.streamgroups.GroupStatus;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToLongFunction;

/**
 * Exports the Prometheus metrics for {@code XREADGROUP} consumer groups: their lag, and their
 * pending and parked entries.
 */
final class StreamGroupMetrics {
    private StreamGroupMetrics() {}

    static void addTo(MetricFamilyBuilder out, List<GroupStatus> all) {
        out.gauges(
                "workers_lag_entries",
                "Consumer lag: entries that the Redis Streams consumer group has not delivered"
                        + " yet.",
                each(all, GroupStatus::lag));
        out.gauges(
                "workers_pending_entries",
                "Number of entries that were delivered but not acknowledged, including parked"
                        + " entries.",
                each(all, GroupStatus::pending));
        out.gauges(
                "workers_set_aside_entries",
                "Number of entries that the Redis Streams consumer group has parked.",
                each(all, GroupStatus::setAside));
    }

    private static Map<Labels, Long> each(
            List<GroupStatus> all, ToLongFunction<GroupStatus> value) {
        Map<Labels, Long> values = new TreeMap<>();
        for (GroupStatus status : all) {
            Labels labels =
                    Labels.of("stream", status.stream().toString(), "group", status.group());
            values.merge(labels, value.applyAsLong(status), Long::sum);
        }
        return values;
    }
}
