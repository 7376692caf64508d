package io.sierra.client;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;

/**
 * Micrometer metrics for the snapshots of a client's command handlers. The application must provide
 * the Micrometer dependency.
 */
public final class SnapshotMetrics implements MeterBinder {
    private final SierraClient client;

    /** Creates the metrics for all present and future command handlers of a client. */
    public SnapshotMetrics(SierraClient client) {
        this.client = client;
    }

    @Override
    public void bindTo(MeterRegistry registry) {
        Gauge.builder("sierra.snapshots.failing", client, open -> open.snapshotFailures().size())
                .description("Command handlers that cannot store snapshots")
                .register(registry);
    }
}
