package io.sierra.server.admin;

import io.netty.handler.codec.http.HttpResponseStatus;
import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.expositionformats.ExpositionFormatWriter;
import io.prometheus.metrics.expositionformats.ExpositionFormats;
import io.prometheus.metrics.instrumentation.jvm.JvmMetrics;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.sierra.cluster.Node;
import io.sierra.cluster.node.Cluster;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.consumers.groups.GroupManager;
import io.sierra.consumers.streamgroups.GroupStatus;
import io.sierra.server.connection.ClientListenerStatus;
import io.sierra.server.info.CommittedEventCounter;
import io.sierra.server.info.ReplicaCopyStatus;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves {@code /metrics} in the Prometheus or OpenMetrics text format. Not thread-safe. Loads most
 * of the Prometheus library on the first request.
 */
final class MetricsEndpoint {
    private final Node node;
    private final Supplier<ClientListenerStatus> frontEnd;
    private final GroupManager groups;
    private final Supplier<List<GroupStatus>> workers;
    private final CommittedEventCounter events;
    private final Histogram syncDurations;
    private @Nullable PrometheusRegistry registry;

    MetricsEndpoint(
            Node node,
            Supplier<ClientListenerStatus> frontEnd,
            Supplier<List<GroupStatus>> workers) {
        this.workers = workers;
        this.node = node;
        this.frontEnd = frontEnd;
        this.groups = new GroupManager(node);
        this.events = new CommittedEventCounter(node);
        this.syncDurations = StoreMetrics.observeSyncs(node);
    }

    /** Requests the event counts that the first scrape needs. Returns true once all are known. */
    boolean prepare() {
        return events.count().isPresent();
    }

    /** Returns all metrics in the format that the Accept header prefers. */
    AdminResponse page(String accept) throws IOException {
        ExpositionFormats formats = ExpositionFormats.init();
        ExpositionFormatWriter preferred = formats.findWriter(accept);
        ExpositionFormatWriter writer =
                preferred.isAvailable() ? preferred : formats.getPrometheusTextFormatWriter();
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        writer.write(text, registry().scrape());
        return new AdminResponse(
                HttpResponseStatus.OK, writer.getContentType(), text.toByteArray());
    }

    private PrometheusRegistry registry() {
        PrometheusRegistry known = registry;
        if (known == null) {
            known = new PrometheusRegistry();
            JvmMetrics.builder().register(known);
            known.register(syncDurations);
            known.register((MultiCollector) this::collect);
            registry = known;
        }
        return known;
    }

    private MetricSnapshots collect() {
        MetricFamilyBuilder families = new MetricFamilyBuilder();
        ClientListenerStatus status = frontEnd.get();
        TrafficMetrics.addTo(families, status);
        StoreMetrics.addTo(families, node, events);
        DeadlineMetrics.addTo(families, node);
        RestoreMetrics.addTo(families, node.restoreState());
        PartitionGroupMetrics.addTo(families, groups, node);
        FeedConsumerMetrics.addTo(families, status.pollers(), node, groups.clock().nanoTime());
        StreamGroupMetrics.addTo(families, workers.get());
        Cluster member = node.cluster();
        if (member != null) {
            ClusterStatus cluster = member.status();
            ClusterMetrics.addTo(families, cluster, node.availability().quorumStates());
            ClusterMetrics.addCopy(families, ReplicaCopyStatus.of(node, cluster));
        }
        return families.snapshots();
    }
}
