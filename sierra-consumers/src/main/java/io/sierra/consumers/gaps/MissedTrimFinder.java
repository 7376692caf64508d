package io.sierra.consumers.gaps;

import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.read.EventReader;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Finds the trim that makes a hole in one partition a gap. It remembers only the next such trim, so
 * a consumer that moves forward reads each tombstone once.
 */
final class MissedTrimFinder {
    /** The most that a tombstone's time precedes that of an earlier one, after a new leader. */
    private static final long MAX_CLOCK_SKEW_MILLIS = TimeUnit.HOURS.toMillis(1);

    private final int partitionId;
    private final GapPolicy policy;

    /** The fields below hold for holes from this sequence on. */
    private long validFrom = Long.MAX_VALUE;

    /** The tombstones before this sequence have been read. */
    private long readTo;

    /** Reads the tombstones from {@link #readTo} on; null between two scans. */
    private @Nullable TombstoneScan scan;

    /** Among the trims whose events the consumer misses, the one whose range starts first. */
    private @Nullable MissedTrim next;

    /** Spans the needed events of the trims that were found to be delivered; null without any. */
    private @Nullable SequenceRange delivered;

    private long oldestDeliveredMillis;

    /** The exclusive end of the ranges of all trims. */
    private long explainedEnd;

    private record MissedTrim(StoredTombstone trim, SequenceRange range) {}

    MissedTrimFinder(int partitionId, GapPolicy policy) {
        this.partitionId = partitionId;
        this.policy = policy;
    }

    /**
     * Reads the tombstones that can concern a hole. Returns false if the budget has run out first,
     * in which case the next call continues.
     *
     * @param watermark the partition's watermark after the read that has found the hole
     */
    boolean readTombstones(
            EventReader reader,
            TrimJudge judge,
            SequenceRange hole,
            long watermark,
            TombstoneBudget budget)
            throws IOException {
        if (isOutdated(judge, hole)) {
            restartAt(hole.first());
        }
        if (!finishScan(reader, judge, budget)) {
            return false;
        }
        if (readTo < watermark || !explains(hole)) {
            validFrom = hole.first();
            scan = new TombstoneScan(reader, partitionId, Math.max(readTo, validFrom));
        }
        return finishScan(reader, judge, budget);
    }

    private boolean isOutdated(TrimJudge judge, SequenceRange hole) throws IOException {
        return hole.first() < validFrom
                || (next != null && next.range.end() <= hole.first())
                || (delivered != null
                        && delivered.overlaps(hole)
                        && !judge.isBeforeCompaction(oldestDeliveredMillis));
    }

    private void restartAt(long sequence) {
        validFrom = sequence;
        readTo = sequence;
        scan = null;
        next = null;
        delivered = null;
    }

    private boolean finishScan(EventReader reader, TrimJudge judge, TombstoneBudget budget)
            throws IOException {
        TombstoneScan current = scan;
        if (current == null) {
            return true;
        }
        while (current.hasMore()) {
            if (budget.isSpent()) {
                return false;
            }
            current.visitPage(reader, tombstone -> add(tombstone, judge, budget));
        }
        readTo = current.watermark();
        scan = null;
        return true;
    }

    /** Returns false if no earlier tombstone can be a gap. */
    private boolean add(StoredTombstone tombstone, TrimJudge judge, TombstoneBudget budget)
            throws IOException {
        budget.charge();
        if (tombstone.timeMillis() < policy.firstGapMillis() - MAX_CLOCK_SKEW_MILLIS) {
            explainUpTo(tombstone.sequence());
            return false;
        }
        if (tombstone.isTrim()) {
            explainUpTo(tombstone.range().end());
            for (Tombstone part : tombstone.tombstone().splitByStream()) {
                explainUpTo(part.lastSequence() + 1);
            }
        }
        SequenceRange needed = judge.neededRange(tombstone, validFrom);
        if (needed == null) {
            return true;
        }
        if (judge.isDelivered(tombstone, needed)) {
            long millis = tombstone.timeMillis();
            oldestDeliveredMillis =
                    delivered == null ? millis : Math.min(oldestDeliveredMillis, millis);
            delivered = SequenceRange.span(delivered, needed);
        } else if (next == null || needed.first() < next.range.first()) {
            next = new MissedTrim(tombstone, needed);
        }
        return true;
    }

    /** After {@link #readTombstones}, returns a missed trim that overlaps the hole, or null. */
    @Nullable StoredTombstone missedTrimAt(SequenceRange hole) {
        return next != null && next.range.overlaps(hole) ? next.trim : null;
    }

    /** After {@link #readTombstones}, returns false if a hole lies beyond all known causes. */
    boolean explains(SequenceRange hole) {
        return hole.end() <= explainedEnd;
    }

    void explainUpTo(long end) {
        explainedEnd = Math.max(explainedEnd, end);
    }
}
