package io.sierra.server.admin;

import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.sierra.storage.concurrent.DurationCounts;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Metrics with their current values. The prefix {@value #PREFIX} of the names is added here, and
 * the library adds suffixes such as {@code _total}.
 */
final class Families {
    private static final String PREFIX = "sierradb_";

    private final MetricSnapshots.Builder all = MetricSnapshots.builder();

    /** Adds a value that only grows until the next start. */
    void counter(String name, String help, Number value) {
        all.metricSnapshot(
                CounterSnapshot.builder()
                        .name(PREFIX + name)
                        .help(help)
                        .dataPoint(point(Labels.EMPTY, value))
                        .build());
    }

    /**
     * Adds such a value for each of several things.
     *
     * @param label kind of these things
     */
    void counters(String name, String help, String label, Map<?, ? extends Number> values) {
        CounterSnapshot.Builder family = CounterSnapshot.builder().name(PREFIX + name).help(help);
        values.forEach((thing, value) -> family.dataPoint(point(labels(label, thing), value)));
        all.metricSnapshot(family.build());
    }

    /** Adds a value that can rise and fall. */
    void gauge(String name, String help, Number value) {
        gauges(name, help, Labels.EMPTY, value);
    }

    /** Adds such a value for each of several things. */
    void gauges(String name, String help, String label, Map<?, ? extends Number> values) {
        Map<Labels, Number> labelled = new LinkedHashMap<>();
        values.forEach((thing, value) -> labelled.put(labels(label, thing), value));
        gauges(name, help, labelled);
    }

    /** Adds such a value for each of several things that take more than one label. */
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

    /** Adds a constant 1 with a label that has the information. */
    void info(String name, String help, String label, String text) {
        gauges(name + "_info", help, labels(label, text), 1);
    }

    /** Adds a histogram of durations. */
    void durations(String name, String help, DurationCounts counts) {
        all.metricSnapshot(
                HistogramSnapshot.builder()
                        .name(PREFIX + name)
                        .help(help)
                        .dataPoint(point(Labels.EMPTY, counts))
                        .build());
    }

    /** Adds a histogram for each of several things. */
    void durations(String name, String help, String label, Map<?, DurationCounts> values) {
        HistogramSnapshot.Builder family =
                HistogramSnapshot.builder().name(PREFIX + name).help(help);
        values.forEach((thing, counts) -> family.dataPoint(point(labels(label, thing), counts)));
        all.metricSnapshot(family.build());
    }

    MetricSnapshots snapshots() {
        return all.build();
    }

    private void gauges(String name, String help, Labels labels, Number value) {
        all.metricSnapshot(
                GaugeSnapshot.builder()
                        .name(PREFIX + name)
                        .help(help)
                        .dataPoint(
                                GaugeDataPointSnapshot.builder()
                                        .labels(labels)
                                        .value(value.doubleValue())
                                        .build())
                        .build());
    }

    private static Labels labels(String label, Object thing) {
        return Labels.of(label, thing.toString());
    }

    private static CounterDataPointSnapshot point(Labels labels, Number value) {
        return CounterDataPointSnapshot.builder().labels(labels).value(value.doubleValue()).build();
    }

    private static HistogramDataPointSnapshot point(Labels labels, DurationCounts counts) {
        return HistogramDataPointSnapshot.builder()
                .labels(labels)
                .classicHistogramBuckets(
                        ClassicHistogramBuckets.of(
                                DurationCounts.longestSeconds(), counts.counts()))
                .sum(counts.totalSeconds())
                .build();
    }
}
