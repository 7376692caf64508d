package io.sierra.cluster.routing;

import io.sierra.cluster.internal.AppendSeries;
import java.util.Arrays;

/**
 * Enforces the order of the appends that one node forwards, and drops duplicates. Per partition, it
 * accepts the first step of a newer series or the next step of the current series. An append thus
 * never overtakes one that was lost or was rejected before this node became leader.
 */
final class AppendOrderGuard {
    /** A series number that lags by this much or more means that the sender has restarted. */
    private static final long MAX_LATE_SERIES = 1 << 20;

    /** By partition id: the current series. */
    private final AppendSeries[] series;

    /** By partition id: the next expected step of the current series. */
    private final long[] nextSteps;

    /** Where an arriving append falls in the expected order. */
    enum Arrival {
        /** The expected append, which is accepted. */
        NEXT,
        /** An earlier append is missing. */
        AFTER_GAP,
        /** A duplicate, or older than an append that was already accepted. */
        PAST
    }

    AppendOrderGuard(int partitionCount) {
        series = new AppendSeries[partitionCount];
        Arrays.setAll(series, _ -> new AppendSeries(0));
        nextSteps = new long[partitionCount];
    }

    /** Classifies an arriving append, and advances the expected step if it is {@code NEXT}. */
    synchronized Arrival arrive(int partitionId, long seriesOfAppend, long step) {
        long ahead = seriesOfAppend - series[partitionId].number();
        boolean isNewSeries = ahead > 0 || ahead <= -MAX_LATE_SERIES;
        long next = isNewSeries ? 0 : nextSteps[partitionId];
        if (step < next || (ahead != 0 && !isNewSeries)) {
            return Arrival.PAST;
        }
        if (step > next || (!isNewSeries && series[partitionId].hasEnded())) {
            return Arrival.AFTER_GAP;
        }
        if (isNewSeries) {
            series[partitionId] = new AppendSeries(seriesOfAppend);
        }
        nextSteps[partitionId] = step + 1;
        return Arrival.NEXT;
    }

    /** Returns the current series if it has the given number, and otherwise an ended series. */
    synchronized AppendSeries seriesOf(int partitionId, long number) {
        if (series[partitionId].number() == number) {
            return series[partitionId];
        }
        AppendSeries ended = new AppendSeries(number);
        ended.endAt(-1);
        return ended;
    }
}
