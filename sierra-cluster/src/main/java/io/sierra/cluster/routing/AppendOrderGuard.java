package io.sierra.cluster.routing;

/**
 * Enforces the order of the appends that one node forwards, and drops duplicates. Per partition, it
 * accepts the first step of a newer series or the next step of the current series. An append thus
 * never overtakes one that was lost or was rejected before this node became leader.
 */
final class AppendOrderGuard {
    /** A series number that lags by this much or more means that the sender has restarted. */
    private static final long MAX_LATE_SERIES = 1 << 20;

    private final long[] series;

    /** By partition id: the next expected step of the current series. */
    private final long[] nextSteps;

    private final boolean[] ended;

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
        series = new long[partitionCount];
        nextSteps = new long[partitionCount];
        ended = new boolean[partitionCount];
    }

    /** Classifies an arriving append, and advances the expected step if it is {@code NEXT}. */
    synchronized Arrival arrive(int partitionId, long seriesOfAppend, long step) {
        long ahead = seriesOfAppend - series[partitionId];
        boolean isNewSeries = ahead > 0 || ahead <= -MAX_LATE_SERIES;
        long next = isNewSeries ? 0 : nextSteps[partitionId];
        if (step < next || (ahead != 0 && !isNewSeries)) {
            return Arrival.PAST;
        }
        if (step > next || (ended[partitionId] && !isNewSeries)) {
            return Arrival.AFTER_GAP;
        }
        series[partitionId] = seriesOfAppend;
        nextSteps[partitionId] = step + 1;
        ended[partitionId] = false;
        return Arrival.NEXT;
    }

    /** Closes a series, because one of its appends and all later appends must be resent. */
    synchronized void end(int partitionId, long endedSeries) {
        ended[partitionId] |= endedSeries == series[partitionId];
    }
}
