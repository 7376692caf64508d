package io.sierra.server.admin;

import io.sierra.cluster.Node;
import io.sierra.storage.deadline.DeadlineService;
import io.sierra.storage.deadline.DeadlineStatus;

/**
 * Exports the Prometheus metrics for deadlines, which are events that the server appends at a
 * scheduled time.
 */
final class DeadlineMetrics {
    private DeadlineMetrics() {}

    static void addTo(MetricFamilyBuilder out, Node node) {
        DeadlineService deadlines = node.storeStatus().deadlineService();
        DeadlineStatus status = deadlines == null ? DeadlineStatus.NONE : deadlines.status();
        out.gauge(
                "deadlines_pending",
                "Number of pending deadlines in the partitions that this node leads.",
                status.pending());
        out.gauge(
                "deadlines_overdue_seconds",
                "Time since the oldest pending deadline of these partitions became due, or 0.",
                status.overdueMillis() / 1000.0);
        out.counter(
                "deadlines_fired",
                "Number of events that this node has appended for due deadlines.",
                status.fired());
        out.gauge(
                "deadlines_clock_lag_seconds",
                "How far deadlines run behind this node's clock, because the clock has jumped or is"
                        + " ahead of other nodes.",
                status.clockLagMillis() / 1000.0);
    }
}
