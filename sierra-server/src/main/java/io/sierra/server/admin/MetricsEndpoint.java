package io.sierra.server.admin;

import io.netty.handler.codec.http.HttpResponseStatus;
import io.prometheus.metrics.expositionformats.ExpositionFormatWriter;
import io.prometheus.metrics.expositionformats.ExpositionFormats;
import io.prometheus.metrics.instrumentation.jvm.JvmMetrics;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.sierra.cluster.ClusterStatus;
import io.sierra.cluster.Node;
import io.sierra.server.connection.FrontEndStatus;
import io.sierra.server.groups.Groups;
import io.sierra.server.info.EventCounter;
import io.sierra.server.info.internal.CopyStatus;
import io.sierra.server.streams.GroupStatus;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves {@code /metrics} in the Prometheus or OpenMetrics text format. Not thread-safe. Loads the
 * Prometheus library on the first request.
 */
final class MetricsEndpoint {
    private final Node node;
    private final Supplier<FrontEndStatus> frontEnd;
    private final Groups groups;
    private final Supplier<List<GroupStatus>> workers;
    private final EventCounter events;
    private @Nullable PrometheusRegistry registry;

    MetricsEndpoint(
            Node node, Supplier<FrontEndStatus> frontEnd, Supplier<List<GroupStatus>> workers) {
        this.workers = workers;
        this.node = node;
        this.frontEnd = frontEnd;
        this.groups = new Groups(node);
        this.events = new EventCounter(node);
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
            known.register((MultiCollector) this::collect);
            registry = known;
        }
        return known;
    }

    private MetricSnapshots collect() {
        MetricFamilyBuilder families = new MetricFamilyBuilder();
        FrontEndStatus status = frontEnd.get();
        TrafficMetrics.addTo(families, status, node);
        StoreMetrics.addTo(families, node, events);
        DeadlineMetrics.addTo(families, node);
        GroupMetrics.addTo(families, groups, node);
        PollerMetrics.addTo(families, status.metrics().pollers(), node, groups.clock().nanoTime());
        StreamGroupMetrics.addTo(families, workers.get());
        ClusterStatus cluster = node.clusterStatus();
        if (cluster != null) {
            ClusterMetrics.addTo(families, cluster, node.availability().quorums());
            ClusterMetrics.addCopy(families, CopyStatus.of(node, cluster));
        }
        return families.snapshots();
    }
}
