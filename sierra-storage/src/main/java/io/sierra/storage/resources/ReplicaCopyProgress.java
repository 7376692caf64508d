package io.sierra.storage.resources;

import io.sierra.storage.resources.BulkWritePolicy.Decision;
import java.time.InstantSource;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;

/** Measures how fast a store receives history from other nodes, and why it pauses. Thread-safe. */
public final class ReplicaCopyProgress {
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

    private record Progress(Totals latest, Totals windowStart, Totals previousWindowStart) {
        static Progress startingAt(long millis) {
            Totals zero = new Totals(millis, 0, 0);
            return new Progress(zero, zero, zero);
        }

        Progress plus(long nowMillis, long entries, long bytes) {
            Totals next = new Totals(nowMillis, latest.entries + entries, latest.bytes + bytes);
            return nowMillis - windowStart.millis >= WINDOW_MILLIS
                    ? new Progress(next, latest, windowStart)
                    : new Progress(next, windowStart, previousWindowStart);
        }

        boolean isIdle(long nowMillis) {
            return latest.entries == 0 || Math.abs(nowMillis - latest.millis) >= WINDOW_MILLIS;
        }
    }

    private record State(Progress progress, Decision pause, long pausedMillis) {
        Decision pauseAt(long nowMillis) {
            return Math.abs(nowMillis - pausedMillis) < PAUSE_MILLIS ? pause : Decision.WRITE;
        }
    }

    private final InstantSource clock;
    private final AtomicReference<State> state =
            new AtomicReference<>(new State(Progress.startingAt(0), Decision.WRITE, 0));

    public ReplicaCopyProgress(InstantSource clock) {
        this.clock = clock;
    }

    public void onCopied(long entries, long bytes) {
        long now = clock.millis();
        state.updateAndGet(last -> {
            Progress before = last.progress.isIdle(now) ? Progress.startingAt(now) : last.progress;
            return new State(before.plus(now, entries, bytes), last.pause, last.pausedMillis);
        });
    }

    /** A full disk stays the reason while the reclaimers briefly examine a new segment. */
    void onDecision(Decision decision) {
        long now = clock.millis();
        state.updateAndGet(last ->
                decision == Decision.WAIT && last.pauseAt(now) == Decision.FULL
                        ? last
                        : new State(last.progress, decision, now));
    }

    public Reading read() {
        long now = clock.millis();
        State current = Objects.requireNonNull(state.get());
        if (current.progress.isIdle(now)) {
            return new Reading(0, 0, current.pauseAt(now));
        }
        Totals first = current.progress.previousWindowStart;
        Totals latest = current.progress.latest;
        double seconds = Math.max(1, (now - first.millis) / SECOND_MILLIS);
        return new Reading(
                (latest.entries - first.entries) / seconds,
                (latest.bytes - first.bytes) / seconds,
                current.pauseAt(now));
    }
}
