package io.sierra.storage.internal;

import io.sierra.storage.internal.BulkWriteRule.Decision;
import java.time.InstantSource;

/** Measures how fast a store receives history from other nodes, and why it pauses. Thread-safe. */
public final class CopyMeter {
    /** Rates cover one to two windows, so that they include the pauses for cold storage. */
    private static final long WINDOW_MILLIS = 120_000;

    /**
     * How long a pause is remembered. The sender of a paused copy retries well within this time.
     */
    private static final long PAUSE_MILLIS = 30_000;

    private static final double SECOND_MILLIS = 1_000;

    /**
     * The recent progress. The rates are 0 if nothing has arrived for two minutes.
     *
     * @param decision why the copy is paused, or {@link Decision#WRITE} if it is not
     */
    public record Reading(double entriesPerSecond, double bytesPerSecond, Decision decision) {
        public static final Reading IDLE = new Reading(0, 0, Decision.WRITE);

        /** Returns true if a copy is running or paused, or has just ended. */
        public boolean isActive() {
            return !equals(IDLE);
        }
    }

    private record Totals(long millis, long entries, long bytes) {}

    private final InstantSource clock;
    private Totals latest = new Totals(0, 0, 0);
    private Totals windowStart = latest;
    private Totals previousWindowStart = latest;
    private Decision pause = Decision.WRITE;
    private long pausedMillis;

    CopyMeter(InstantSource clock) {
        this.clock = clock;
    }

    synchronized void onCopied(long entries, long bytes) {
        long now = clock.millis();
        if (isIdle(now)) {
            windowStart = new Totals(now, latest.entries, latest.bytes);
            previousWindowStart = windowStart;
        } else if (now - windowStart.millis >= WINDOW_MILLIS) {
            previousWindowStart = windowStart;
            windowStart = latest;
        }
        latest = new Totals(now, latest.entries + entries, latest.bytes + bytes);
    }

    /** A full disk stays the reason while the reclaimers briefly examine a new segment. */
    synchronized void onDecision(Decision decision) {
        long now = clock.millis();
        if (decision != Decision.WAIT || pauseAt(now) != Decision.FULL) {
            pause = decision;
            pausedMillis = now;
        }
    }

    public synchronized Reading read() {
        long now = clock.millis();
        if (isIdle(now)) {
            return new Reading(0, 0, pauseAt(now));
        }
        double seconds = Math.max(1, (now - previousWindowStart.millis) / SECOND_MILLIS);
        return new Reading(
                (latest.entries - previousWindowStart.entries) / seconds,
                (latest.bytes - previousWindowStart.bytes) / seconds,
                pauseAt(now));
    }

    private boolean isIdle(long nowMillis) {
        return latest.entries == 0 || Math.abs(nowMillis - latest.millis) >= WINDOW_MILLIS;
    }

    private Decision pauseAt(long nowMillis) {
        return Math.abs(nowMillis - pausedMillis) < PAUSE_MILLIS ? pause : Decision.WRITE;
    }
}
