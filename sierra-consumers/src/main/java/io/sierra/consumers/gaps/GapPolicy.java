package io.sierra.consumers.gaps;

import io.sierra.storage.read.ScanRange;
import io.sierra.storage.selection.IndexQuery;

/**
 * Says which deleted events a consumer still receives, and which it may miss. A consumer sees the
 * store as it was at its start, and then every change. Times are milliseconds since the Unix epoch.
 *
 * @param startMillis the consumer's start; 0 if it has none, or has passed all earlier deletions
 * @param deliveryMillis trims from this time on do not hide their events; {@link
 *     ScanRange#NO_START} if all trims do
 * @param allowedMillis the consumer accepts the deletions and losses up to this time, inclusive
 * @param eraseDelayMillis how long compaction waits; 0 if the consumer has no start
 */
public record GapPolicy(
        Completeness completeness,
        long startMillis,
        long deliveryMillis,
        long allowedMillis,
        long eraseDelayMillis) {
    /** The {@link #allowedMillis} of a consumer that accepts no gap. */
    public static final long ALLOWS_NONE = -1;

    /** For a consumer without a start that passes every gap. */
    public static final GapPolicy UNCHECKED = withoutStart(Completeness.NONE, ALLOWS_NONE);

    /** The events that a consumer must not miss. */
    public enum Completeness {
        NONE,

        /** The events that were readable at or after its start. */
        SINCE_START,

        /** Also the earlier events of the streams that have not been deleted. */
        STREAMS,

        /** All events that were ever stored, with their payloads. */
        HISTORY
    }

    /** Returns the policy of a consumer from which all trims hide their events. */
    public static GapPolicy withoutStart(Completeness completeness, long allowedMillis) {
        return new GapPolicy(
                completeness,
                /* startMillis= */ 0,
                ScanRange.NO_START,
                allowedMillis,
                /* eraseDelayMillis= */ 0);
    }

    /**
     * Returns this policy for a consumer with a start. A consumer that needs earlier events also
     * receives those that were trimmed since a recent acceptance. Otherwise, it could never start
     * in a store that trims continuously.
     */
    public GapPolicy withStart(long millis, long eraseDelayMillis) {
        boolean isAcceptanceRecent =
                allowedMillis != ALLOWS_NONE
                        && millis - eraseDelayMillis < allowedMillis
                        && allowedMillis < millis;
        long delivery = needsEarlierEvents() && isAcceptanceRecent ? allowedMillis : millis;
        return new GapPolicy(completeness, millis, delivery, allowedMillis, eraseDelayMillis);
    }

    public boolean isChecked() {
        return completeness != Completeness.NONE;
    }

    /** Widens the query of a filter, so that the consumer meets the erased events that are gaps. */
    public IndexQuery widen(IndexQuery query) {
        return completeness == Completeness.HISTORY ? query.withErasedEvents() : query;
    }

    private boolean needsEarlierEvents() {
        return completeness == Completeness.STREAMS || completeness == Completeness.HISTORY;
    }

    /** Returns the time before which no trim or loss is a gap. */
    long firstGapMillis() {
        return needsEarlierEvents() ? allowedMillis + 1 : Math.max(allowedMillis + 1, startMillis);
    }

    /**
     * Returns the time that accepts the gap of an erasure. It also covers all deletions older than
     * half the delay, so that they need only one acceptance, but no recent ones after this one.
     */
    long acceptanceOfErasure(long erasureMillis, long nowMillis) {
        return Math.max(erasureMillis, nowMillis - eraseDelayMillis / 2);
    }

    /**
     * Likewise for a trim. If a recent trim is a gap, so are the others up to now: they precede the
     * start, or a full disk or a restore has removed their events.
     */
    long acceptanceOfTrim(long trimMillis, long nowMillis) {
        long oldMillis = nowMillis - eraseDelayMillis / 2;
        return deliveryMillis <= trimMillis && trimMillis <= oldMillis
                ? oldMillis
                : Math.max(trimMillis, nowMillis);
    }

    /** Returns true if a trim at this time is no gap, provided that its stream has been deleted. */
    boolean acceptsDeletedStream(long trimMillis) {
        return completeness == Completeness.STREAMS && trimMillis < startMillis;
    }
}
