package io.sierra.storage.bucket;

import org.jspecify.annotations.Nullable;

/**
 * How far the erasures of a bucket are carried out.
 *
 * @param waiting erasures whose events readers do not see, but which may still be in the files
 * @param segmentsLeft segments that are still to be written again for those under way
 * @param oldestMillis time of the oldest of the waiting ones, since the Unix epoch; 0 if none waits
 * @param problem reason why it does not go on, or null
 */
public record EraseStatus(
        int waiting, int segmentsLeft, long oldestMillis, @Nullable String problem) {
    /** Status of a store in which nothing is to be erased. */
    public static final EraseStatus NOTHING = new EraseStatus(0, 0, 0, null);

    /** Beginning of a problem that names an event. */
    static final String DAMAGE = "damage keeps in the files ";

    /** The same for somebody who may not know all streams. */
    public EraseStatus withoutNames() {
        return problem == null || !problem.startsWith(DAMAGE)
                ? this
                : new EraseStatus(
                        waiting,
                        segmentsLeft,
                        oldestMillis,
                        DAMAGE + "an event that should be erased; see the server log for details");
    }

    /** Status of two buckets together. */
    public EraseStatus and(EraseStatus other) {
        return new EraseStatus(
                waiting + other.waiting,
                segmentsLeft + other.segmentsLeft,
                oldestMillis == 0 || other.oldestMillis == 0
                        ? Math.max(oldestMillis, other.oldestMillis)
                        : Math.min(oldestMillis, other.oldestMillis),
                problem == null ? other.problem : problem);
    }
}
