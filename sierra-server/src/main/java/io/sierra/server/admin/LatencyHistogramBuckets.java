package io.sierra.server.admin;

import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.HistogramIterationValue;

/** The buckets that all Prometheus histograms of durations share. */
final class LatencyHistogramBuckets {
    private static final double NANOS_PER_SECOND = 1e9;

    private LatencyHistogramBuckets() {}

    /** Returns the inclusive upper bound of each bucket, in seconds. */
    static double[] upperBounds() {
        return new double[] {
            0.00005,
            0.0001,
            0.00025,
            0.0005,
            0.001,
            0.0025,
            0.005,
            0.01,
            0.025,
            0.05,
            0.1,
            0.25,
            0.5,
            1,
            2.5,
            5,
            10,
            Double.POSITIVE_INFINITY
        };
    }

    static double seconds(long nanos) {
        return nanos / NANOS_PER_SECOND;
    }

    /** Sorts the values of a histogram of nanoseconds into the buckets. */
    static ClassicHistogramBuckets of(Histogram durations) {
        double[] bounds = upperBounds();
        long[] counts = new long[bounds.length];
        int bucket = 0;
        for (HistogramIterationValue step : durations.recordedValues()) {
            while (seconds(step.getValueIteratedTo()) > bounds[bucket]) {
                bucket++;
            }
            counts[bucket] += step.getCountAtValueIteratedTo();
        }
        return ClassicHistogramBuckets.of(bounds, counts);
    }
}
