package io.sierra.cluster.routing;

import java.util.Arrays;

/**
 * Enforces, on a partition's leader, the order of the appends that one other node forwards, and
 * drops duplicates. The sender numbers its appends (steps) within a series, and starts a new series
 * when it retries. Per partition, the guard accepts the first step of a newer series or the next
 * step of the current series. An append thus never overtakes one that was lost or was rejected
 * before this node became leader.
 */
final class AppendOrderGuard {
    /** A series number that lags by this much or more means that the sender has restarted. */
    private static final long MAX_LATE_SERIES = 1 << 20;

    /** By partition id: the current series. */
    private final OrderedAppendSeries[] series;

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
        series = new OrderedAppendSeries[partitionCount];
        Arrays.setAll(series, _ -> new OrderedAppendSeries(0));
        nextSteps = new long[partitionCount];
    }

    /** Classifies an arriving append, and advances the expected step if it is {@code NEXT}. */
    synchronized Arrival arrive(int partitionId, long seriesOfAppend, long step) {
        long ahead = seriesOfAppend - series[partitionId].seriesId();
        boolean isNewSeries = ahead > 0 || ahead <= -MAX_LATE_SERIES;
        long next = isNewSeries ? 0 : nextSteps[partitionId];
        if (step < next || (ahead != 0 && !isNewSeries)) {
            return Arrival.PAST;
        }
        if (step > next || (!isNewSeries && series[partitionId].hasEnded())) {
            return Arrival.AFTER_GAP;
        }
        if (isNewSeries) {
            series[partitionId] = new OrderedAppendSeries(seriesOfAppend);
        }
        nextSteps[partitionId] = step + 1;
        return Arrival.NEXT;
    }

    /** Returns the current series if it has the given number, and otherwise an ended series. */
    synchronized OrderedAppendSeries seriesOf(int partitionId, long number) {
        if (series[partitionId].seriesId() == number) {
            return series[partitionId];
        }
        OrderedAppendSeries ended = new OrderedAppendSeries(number);
        ended.endAt(-1);
        return ended;
    }
}
