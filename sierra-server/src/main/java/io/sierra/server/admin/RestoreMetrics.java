package io.sierra.server.admin;

import io.sierra.storage.meta.RestoreState;

/** Exports the Prometheus metrics for the states that follow a restore or a takeover. */
final class RestoreMetrics {
    private RestoreMetrics() {}

    static void addTo(MetricFamilyBuilder out, RestoreState state) {
        out.gauge(
                "restore_awaits_replicas",
                "1 while partitions of a restored cluster reject appends for lack of replicas.",
                state.awaitsReplicas() ? 1 : 0);
        out.gauge(
                "restore_holds_deadlines",
                "1 while the deadlines of a restored store wait for ERESTORE DEADLINES.",
                state.areOldDeadlinesPaused() ? 1 : 0);
        out.gauge(
                "sealed",
                "1 if the store rejects appends, because a restored store has replaced it.",
                state.isSealed() ? 1 : 0);
    }
}
