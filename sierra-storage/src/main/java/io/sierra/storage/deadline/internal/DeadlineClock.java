package io.sierra.storage.deadline.internal;

import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Determines the time that has certainly passed, so that a wrong clock makes deadlines late but not
 * early. After a forward jump of the wall clock, that time follows the monotonic clock until other
 * nodes or an operator confirm the jump. A node that no majority agrees with follows the slowest
 * clock in the cluster. Thread-safe.
 */
public final class DeadlineClock {
    private static final Logger LOG = LoggerFactory.getLogger(DeadlineClock.class);

    /** Clocks that differ by at most this much agree. */
    private static final long TOLERANCE_MILLIS = 1_000;

    /** Maximum age of the measurements that {@link Peers} returns. */
    public static final long MAX_MEASUREMENT_AGE_MILLIS = 2_000;

    private final DeadlineOptions options;
    private final Peers peers;

    /** The wall clock minus the monotonic clock: when last trusted, and when last read. */
    private long trustedOffset;

    private long lastOffset;

    /** Monotonic time from which the measurements of other clocks postdate the last jump. */
    private long settledAt = Long.MIN_VALUE;

    private boolean isLagging;

    /** Measures the clocks of the other nodes. */
    @FunctionalInterface
    public interface Peers {
        Peers NONE = List::of;

        /** Returns how far each node is ahead, or null if there are nodes but no measurements. */
        @Nullable List<Long> aheadMillis();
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
    }

    /**
     * Reads the clock.
     *
     * @param startsDuration true if a duration will count from this reading. If the clock has gone
     *     back, a later correction then counts as a jump, which would cut the duration short
     */
    synchronized Reading read(boolean startsDuration) {
        long before;
        long wall;
        long monotonic;
        do { // a pause between the readings would look like a jump
            before = options.monotonicMillis().getAsLong();
            wall = options.clock().millis();
            monotonic = options.monotonicMillis().getAsLong();
        } while (monotonic - before > TOLERANCE_MILLIS / 10);
        long offset = wall - monotonic;
        if (Math.abs(offset - lastOffset) > TOLERANCE_MILLIS) {
            settledAt = monotonic + MAX_MEASUREMENT_AGE_MILLIS;
        }
        lastOffset = offset;
        List<Long> ahead = peers.aheadMillis();
        if (ahead == null || (!ahead.isEmpty() && monotonic < settledAt)) {
            return new Reading(wall, /* safeMillis= */ -1, Verdict.UNKNOWN);
        }
        Verdict verdict = verdictOf(ahead);
        if (verdict == Verdict.CONFIRMED
                || Math.abs(offset - trustedOffset) <= TOLERANCE_MILLIS
                || (verdict == Verdict.ALONE && startsDuration && offset < trustedOffset)) {
            trustedOffset = offset;
        }
        long lag = Math.max(0, offset - trustedOffset);
        if (verdict == Verdict.DISPUTED) {
            lag = Math.max(lag, -Collections.min(ahead));
        }
        logChange(lag, verdict);
        return new Reading(wall, wall - lag, verdict);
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
                    "the clock jumped ahead by {} ms; deadlines ignore the jump until you confirm"
                            + " the time with `ERETAIN CLOCK <today's date>` or restart the server",
                    lagMillis);
        }
    }

    /** Accepts all jumps of the wall clock so far. */
    synchronized void confirm() {
        trustedOffset = options.clock().millis() - options.monotonicMillis().getAsLong();
    }
}
