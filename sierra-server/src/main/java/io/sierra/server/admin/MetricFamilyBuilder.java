package io.sierra.server.admin;

import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.sierra.server.info.CommandCallStatistics;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Collects Prometheus metric families for one scrape. Adds the prefix {@value #PREFIX} to each
 * name. The Prometheus library adds suffixes such as {@code _total}.
 */
final class MetricFamilyBuilder {
    static final String PREFIX = "sierradb_";

    private final MetricSnapshots.Builder all = MetricSnapshots.builder();

    void counter(String name, String help, Number value) {
        all.metricSnapshot(
                CounterSnapshot.builder()
                        .name(PREFIX + name)
                        .help(help)
                        .dataPoint(point(Labels.EMPTY, value))
                        .build());
    }

    /** Adds a counter with one series per map key, which becomes the value of {@code label}. */
    void counters(String name, String help, String label, Map<?, ? extends Number> values) {
        CounterSnapshot.Builder family = CounterSnapshot.builder().name(PREFIX + name).help(help);
        values.forEach((key, value) -> family.dataPoint(point(labels(label, key), value)));
        all.metricSnapshot(family.build());
    }

    void gauge(String name, String help, Number value) {
        gauges(name, help, Map.of(Labels.EMPTY, value));
    }

    /** Adds a gauge with one series per map key, which becomes the value of {@code label}. */
    void gauges(String name, String help, String label, Map<?, ? extends Number> values) {
        Map<Labels, Number> labelled = new LinkedHashMap<>();
        values.forEach((key, value) -> labelled.put(labels(label, key), value));
        gauges(name, help, labelled);
    }

    void gauges(String name, String help, Map<Labels, ? extends Number> values) {
        GaugeSnapshot.Builder family = GaugeSnapshot.builder().name(PREFIX + name).help(help);
        values.forEach((labels, value) ->
                family.dataPoint(
                        GaugeDataPointSnapshot.builder()
                                .labels(labels)
                                .value(value.doubleValue())
                                .build()));
        all.metricSnapshot(family.build());
    }

    /** Adds an info metric: a constant 1 whose label carries the text. */
    void info(String name, String help, String label, String text) {
        gauges(name + "_info", help, Map.of(labels(label, text), 1));
    }

    /** Adds a duration histogram with one series per map key. */
    void durations(String name, String help, String label, Map<?, CommandCallStatistics> values) {
        HistogramSnapshot.Builder family =
                HistogramSnapshot.builder().name(PREFIX + name).help(help);
        values.forEach((key, counts) -> family.dataPoint(point(labels(label, key), counts)));
        all.metricSnapshot(family.build());
    }

    MetricSnapshots snapshots() {
        return all.build();
    }

    private static Labels labels(String label, Object key) {
        return Labels.of(label, key.toString());
    }

    private static CounterDataPointSnapshot point(Labels labels, Number value) {
        return CounterDataPointSnapshot.builder().labels(labels).value(value.doubleValue()).build();
    }

    private static HistogramDataPointSnapshot point(Labels labels, CommandCallStatistics counts) {
        return HistogramDataPointSnapshot.builder()
                .labels(labels)
                .classicHistogramBuckets(LatencyHistogramBuckets.of(counts.latencies()))
                .sum(LatencyHistogramBuckets.seconds(counts.totalNanos()))
                .build();
    }
}
