package io.sierra.year;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;

/** The figures of the last day, compared with those of the baseline day. */
record Comparison(Plan plan, Map<Subject, Figures> young, Map<Subject, Figures> old) {
    private static final double MAX_GROWTH = 1.25;

    /**
     * One compared figure.
     *
     * @param limit the highest growth that is not a fault
     */
    record Row(Subject subject, Metric metric, long young, long old, double limit) {
        double growth() {
            return (double) Math.max(old, metric.resolution) / Math.max(young, metric.resolution);
        }

        boolean isFault() {
            return growth() > limit;
        }

        @Override
        public String toString() {
            return String.format(
                    Locale.ROOT,
                    "| %s | %s | %,d | %,d | %.2f | %s |",
                    subject.label,
                    metric.label,
                    Math.round((double) young / metric.unit),
                    Math.round((double) old / metric.unit),
                    growth(),
                    Double.isInfinite(limit)
                            ? ""
                            : String.format(
                                    Locale.ROOT, "%.2f%s", limit, isFault() ? " FAULT" : ""));
        }
    }

    List<Row> rows() {
        List<Row> rows = new ArrayList<>();
        young.forEach((subject, figures) -> {
            for (Metric metric : figures.values().keySet()) {
                rows.add(row(subject, metric));
            }
        });
        return rows;
    }

    private Row row(Subject subject, Metric metric) {
        return new Row(
                subject,
                metric,
                Objects.requireNonNull(young.get(subject)).get(metric),
                Objects.requireNonNull(old.get(subject)).get(metric),
                limitOf(subject, metric));
    }

    private double limitOf(Subject subject, Metric metric) {
        if (metric == Metric.SEGMENTS || metric == Metric.DISK_BYTES) {
            return Double.POSITIVE_INFINITY; // tombstones and last versions stay
        }
        return MAX_GROWTH
                * subject.mayGrowWith.stream()
                        .mapToDouble(size -> row(Subject.STORE, size).growth())
                        .max()
                        .orElse(1);
    }

    /** Returns a Markdown table. */
    @Override
    public String toString() {
        List<String> lines = new ArrayList<>();
        lines.add(
                "| | Metric | Day %d | Day %d | Growth | Limit |"
                        .formatted(plan.baselineDay(), plan.days()));
        lines.add("|---|---|--:|--:|--:|--:|");
        rows().forEach(row -> lines.add(row.toString()));
        return String.join("\n", lines);
    }
}
