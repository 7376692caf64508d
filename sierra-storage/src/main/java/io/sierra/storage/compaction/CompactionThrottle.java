package io.sierra.storage.compaction;

import java.util.concurrent.TimeUnit;

/**
 * Limits how often stream trims (deletions of old events) trigger a compaction. Compacting the
 * segment that is being written starts a new segment, and segments are never removed, so frequent
 * compactions would pile up segments. A bucket that already has many segments therefore compacts
 * trims at most once a day, unless a new segment was started for another reason since the last
 * compaction.
 */
final class CompactionThrottle {
    /** Number of sealed segments from which the daily limit applies. */
    static final int MANY_SEGMENTS = 2_000;

    private int lastRolledSegment = -1;

    /** Records that a compaction needs the open segment to be rolled. */
    void onRollRequested(int openSegment) {
        lastRolledSegment = openSegment;
    }

    boolean isRollRequested(int openSegment) {
        return openSegment == lastRolledSegment;
    }

    /** Returns the minimum time between two compactions of expired events. */
    long intervalMillis(int openSegment, long eraseDelayMillis) {
        boolean isLimited = openSegment >= MANY_SEGMENTS && openSegment == lastRolledSegment + 1;
        return Math.max(eraseDelayMillis, isLimited ? TimeUnit.DAYS.toMillis(1) : 0);
    }
}
