package io.sierra.storage.deadline;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The clock that decides when deadlines (scheduled events) are due. It reports only time that has
 * certainly passed, so that a wrong system clock makes deadlines late but not early. After a
 * forward jump of the wall clock, it follows the monotonic clock until other nodes or an operator
 * confirm the jump; deadlines that are set after the jump follow the new time. A node that no
 * majority agrees with follows the slowest clock in the cluster. Thread-safe.
 */
public final class DeadlineClock {
    private static final Logger LOG = LoggerFactory.getLogger(DeadlineClock.class);

    /** Clocks that differ by at most this much agree. */
    private static final long TOLERANCE_MILLIS = 1_000;

    /** Maximum age of the measurements that {@link Peers} returns. */
    public static final long MAX_MEASUREMENT_AGE_MILLIS = 2_000;

    /** A doubt about the time up to this limit may delay even a shorter duration. */
    private static final long ACCEPTED_DOUBT_MILLIS = 60_000;

    private static final int MAX_JUMPS = 1_000;

    private final DeadlineOptions options;
    private final Peers peers;

    /** The wall clock minus the monotonic clock: when last trusted, and when last read. */
    private long trustedOffset;

    private long lastOffset;
    private long lastMonotonic;

    /** The offset after each unconfirmed jump, by the earliest wall time that followed the jump. */
    private final NavigableMap<Long, Long> jumps = new TreeMap<>();

    /** Monotonic time from which the measurements of other clocks postdate the last jump. */
    private long settledAt = Long.MIN_VALUE;

    private boolean isLagging;

    /** Measures the clocks of the other nodes. */
    @FunctionalInterface
    public interface Peers {
        Peers NONE = List::of;

        /** Returns how far each node is ahead, or null if there are nodes but no measurements. */
        @Nullable List<Long> clockOffsetsMillis();
    }

    /** What the other nodes' clocks say about this node's clock. */
    public enum Verdict {
        ALONE,
        CONFIRMED,
        DISPUTED,
        UNKNOWN
    }

    /** A reading of the wall clock, and the time that has certainly passed. */
    public record Reading(long wallMillis, long safeMillis, Verdict verdict) {}

    DeadlineClock(DeadlineOptions options, Peers peers) {
        this.options = options;
        this.peers = peers;
        trustedOffset = options.clock().millis() - options.monotonicMillis().getAsLong();
        lastOffset = trustedOffset;
        lastMonotonic = options.monotonicMillis().getAsLong();
    }

    /**
     * Reads the clock.
     *
     * @param startsDuration true if a duration will count from this reading. If the clock has gone
     *     back, a later correction then counts as a jump, which would shorten the duration
     */
    Reading read(boolean startsDuration) {
        return read(startsDuration, /* isConfirmed= */ false);
    }

    private synchronized Reading read(boolean startsDuration, boolean isConfirmed) {
        long before;
        long wall;
        long monotonic;
        do { // a pause between the readings would look like a jump
            before = options.monotonicMillis().getAsLong();
            wall = options.clock().millis();
            monotonic = options.monotonicMillis().getAsLong();
        } while (monotonic - before > TOLERANCE_MILLIS / 10);
        long offset = wall - monotonic;
        trustedOffset = isConfirmed ? offset : trustedOffset;
        if (Math.abs(offset - lastOffset) > TOLERANCE_MILLIS) {
            settledAt = monotonic + MAX_MEASUREMENT_AGE_MILLIS;
        }
        lastOffset = offset;
        long earliestWall = lastMonotonic + offset - TOLERANCE_MILLIS / 10;
        lastMonotonic = monotonic;
        List<Long> ahead = peers.clockOffsetsMillis();
        if (ahead == null || (!ahead.isEmpty() && monotonic < settledAt)) {
            return new Reading(wall, /* safeMillis= */ -1, Verdict.UNKNOWN);
        }
        Verdict verdict = verdictOf(ahead);
        if (verdict == Verdict.CONFIRMED
                || Math.abs(offset - trustedOffset) <= TOLERANCE_MILLIS
                || (verdict == Verdict.ALONE && startsDuration && offset < trustedOffset)) {
            trustedOffset = offset;
        }
        if (verdict != Verdict.ALONE || offset == trustedOffset) {
            jumps.clear();
        } else if (jumps.isEmpty()
                || Math.abs(offset - jumps.lastEntry().getValue()) > TOLERANCE_MILLIS) {
            jumps.tailMap(earliestWall).clear();
            jumps.put(earliestWall, offset);
            if (jumps.size() > MAX_JUMPS) {
                jumps.pollFirstEntry();
            }
        }
        long lag =
                Math.max(
                        0,
                        verdict == Verdict.DISPUTED
                                ? -Collections.min(ahead)
                                : offset - trustedOffset);
        logChange(lag, verdict);
        return new Reading(wall, wall - lag, verdict);
    }

    /**
     * Returns the safe time at which a deadline is due. Jumps before it was set do not delay it.
     */
    synchronized long safeDueMillis(PendingDeadline deadline) {
        Map.Entry<Long, Long> jump = jumps.floorEntry(deadline.setMillis());
        long lag = jump == null ? 0 : Math.min(jump.getValue(), lastOffset) - trustedOffset;
        return Math.max(0, deadline.dueMillis() - Math.max(0, lag));
    }

    /**
     * Returns what to add to a disputed clock to get the start of a duration: the median of all
     * clocks, or the faster of the two middle clocks. Empty if these two are too far apart.
     */
    OptionalLong correctionMillis(long durationMillis) {
        List<Long> clocks =
                new ArrayList<>(Objects.requireNonNullElse(peers.clockOffsetsMillis(), List.of()));
        clocks.add(0L);
        Collections.sort(clocks);
        long median = clocks.get(clocks.size() / 2);
        long doubt = median - clocks.get((clocks.size() - 1) / 2);
        return doubt > Math.max(ACCEPTED_DOUBT_MILLIS, durationMillis)
                ? OptionalLong.empty()
                : OptionalLong.of(median);
    }

    private static Verdict verdictOf(List<Long> ahead) {
        if (ahead.isEmpty()) {
            return Verdict.ALONE;
        }
        long agreeing = ahead.stream().filter(by -> Math.abs(by) <= TOLERANCE_MILLIS).count();
        return 2 * (agreeing + 1) > ahead.size() + 1 ? Verdict.CONFIRMED : Verdict.DISPUTED;
    }

    private void logChange(long lagMillis, Verdict verdict) {
        if (isLagging == (lagMillis > TOLERANCE_MILLIS)) {
            return;
        }
        isLagging = !isLagging;
        if (!isLagging) {
            LOG.info("deadlines follow the clock of this node again");
        } else if (verdict == Verdict.DISPUTED) {
            LOG.warn(
                    "the clock of this node is {} ms ahead of another node; deadlines follow the"
                            + " slower clock until the clocks agree",
                    lagMillis);
        } else {
            LOG.warn(
                    "the clock jumped ahead by {} ms; earlier deadlines ignore the jump until you"
                            + " confirm the time with `ERETAIN CLOCK <today's date>` or restart the"
                            + " server",
                    lagMillis);
        }
    }

    /** Accepts all jumps of the wall clock so far. */
    void confirm() {
        var _ = read(/* startsDuration= */ false, /* isConfirmed= */ true);
    }
}
