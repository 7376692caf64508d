package io.sierra.cluster.partition;

import java.util.HashMap;
import java.util.Map;

/**
 * Paces the partitions of one storage bucket while their logs are copied to new replicas, so that
 * all copies stay within two adjacent segment files. The partitions share those files, so each file
 * is then read from the disk only once. Confined to the bucket's thread.
 */
final class LogCopyPacer {
    /** A copy that has been able to proceed for this long, but has not, no longer delays others. */
    private static final long STALL_MILLIS = 3_000;

    private final Map<LeaderState.MemberProgress, Position> positions = new HashMap<>();
    private int slowest;

    /** The time at which {@link #slowest} must be recomputed. */
    private long validUntil = Long.MIN_VALUE;

    private record Position(int segment, long match, long stallsAt) {}

    /**
     * Records the segment that a copy needs next, or -1, and returns true if the copy must wait.
     */
    boolean mustWait(LeaderState.MemberProgress copy, int segment, long nowMillis) {
        Position last = positions.get(copy);
        Position now =
                new Position(
                        segment,
                        copy.match,
                        Math.max(nowMillis, copy.throttledUntil) + STALL_MILLIS);
        if (segment != (last == null ? -1 : last.segment)) {
            positions.compute(copy, (_, _) -> segment < 0 ? null : now);
            validUntil = nowMillis;
        }
        if (nowMillis >= validUntil) {
            validUntil = nowMillis + STALL_MILLIS / 10;
            slowest =
                    positions.values().stream()
                            .filter(other -> nowMillis < other.stallsAt)
                            .mapToInt(Position::segment)
                            .min()
                            .orElse(Integer.MAX_VALUE);
        }
        boolean isAhead = segment - 1 > slowest;
        if (isAhead || (last != null && last.match != copy.match)) {
            positions.replace(copy, now);
        }
        return isAhead;
    }

    void clear() {
        positions.clear();
    }
}
