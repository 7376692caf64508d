package io.sierra.storage.bucket;

import io.sierra.storage.compaction.CompactionProgress;
import org.jspecify.annotations.Nullable;

/**
 * The progress of compaction.
 *
 * @param waiting number of tombstones whose events are hidden but may still be in the files
 * @param segmentsLeft segments that the current batch has yet to rewrite
 * @param oldestMillis time of the oldest pending tombstone, since the Unix epoch; 0 if none
 * @param problem why compaction is blocked, or null
 */
public record EraseStatus(
        int waiting, int segmentsLeft, long oldestMillis, @Nullable String problem) {
    /** The status when no tombstone is pending. */
    public static final EraseStatus NOTHING = new EraseStatus(0, 0, 0, null);

    static EraseStatus of(CompactionProgress progress) {
        return new EraseStatus(
                progress.pending(),
                progress.segmentsLeft(),
                progress.oldestMillis(),
                progress.problem());
    }

    /** Returns this status without stream names, for a user who may not see all streams. */
    public EraseStatus withoutStreamNames() {
        return problem == null || !problem.startsWith(CompactionProgress.CORRUPTION_PREFIX)
                ? this
                : new EraseStatus(
                        waiting,
                        segmentsLeft,
                        oldestMillis,
                        CompactionProgress.CORRUPTION_PREFIX
                                + "an event that should be erased; see the server log for details");
    }

    /** Combines the statuses of two buckets. */
    public EraseStatus plus(EraseStatus other) {
        return new EraseStatus(
                waiting + other.waiting,
                segmentsLeft + other.segmentsLeft,
                oldestMillis == 0 || other.oldestMillis == 0
                        ? Math.max(oldestMillis, other.oldestMillis)
                        : Math.min(oldestMillis, other.oldestMillis),
                problem == null ? other.problem : problem);
    }
}
