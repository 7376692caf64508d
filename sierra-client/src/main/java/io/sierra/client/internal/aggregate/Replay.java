package io.sierra.client.internal.aggregate;

import io.sierra.client.ExpiredEventsException;
import io.sierra.client.Recorded;
import io.sierra.client.internal.connection.Calls;
import io.sierra.client.internal.request.Life;
import io.sierra.client.internal.request.Lookup;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Rebuilds a state from the events of a stream's current generation. Events expire oldest first, so
 * a read is complete if it finds the state's last event and no gap after it. Only otherwise is the
 * server asked for the stream's generation.
 *
 * @param initial supplies the state before the first event
 * @param covering returns a snapshot at or after the given version, or null
 */
public record Replay<S, E>(
        LongFunction<EventCursor<E>> readFrom,
        Calls calls,
        String stream,
        Supplier<S> initial,
        BiFunction<S, Recorded<E>, S> evolve,
        LongFunction<@Nullable Known<S>> covering) {
    private static final long LONGEST_PAUSE_MILLIS = 64;

    /**
     * Applies the events after {@code known}, polling until the node has reached {@code version}.
     *
     * @throws ExpiredEventsException if required events have expired
     */
    public Known<S> readOn(Known<S> known, long version) {
        return readOn(known, version, Long.MAX_VALUE);
    }

    /** Applies the events after {@code known}, but none after {@code lastVersion}. */
    public Known<S> readOn(Known<S> known, long version, long lastVersion) {
        long since = System.nanoTime();
        Attempt attempt = new Attempt(known, Life.WHOLE);
        for (long pause = 1; ; pause = Math.min(2 * pause, LONGEST_PAUSE_MILLIS)) {
            Known<S> read = attempt.read(lastVersion);
            Life life = read == null ? attempt.found : attempt.life;
            long wanted = Math.max(version, attempt.start.version());
            if (read == null) {
                attempt = new Attempt(within(life, attempt.start), life);
            } else if (attempt.shown() >= wanted) {
                return read;
            } else if (System.nanoTime() - since > calls.patienceNanos()) {
                throw calls.exceptions()
                        .unavailable(
                                "timed out waiting for a node to return version %d of stream %s"
                                        .formatted(wanted, stream));
            } else {
                pause(pause);
                attempt = new Attempt(read, life);
            }
        }
    }

    /** One read of the events after a state, assuming a given stream generation. */
    private final class Attempt {
        private final Known<S> start;
        private final Life life;
        private final long firstVersion;
        private final EventCursor<E> pages;

        /** The generation that the server last reported. */
        private Life found;

        Attempt(Known<S> start, Life life) {
            this.start = start;
            this.life = life;
            this.found = life;
            this.firstVersion = Math.max(start.version(), life.firstLeft());
            this.pages = readFrom.apply(firstVersion);
        }

        /** Returns the new state, or null if more events have expired than was assumed. */
        @Nullable Known<S> read(long lastVersion) {
            // Pipelined with the first page, so that a new stream takes only one round trip.
            CompletableFuture<Long> given =
                    start.version() < 0 ? new Lookup(calls).askLastVersion(stream) : null;
            S state = start.state();
            long explained = 0;
            while (true) {
                boolean hasNext = pages.hasNext();
                long missing = pages.missingFrom(firstVersion);
                if (missing > explained && hasExpired()) {
                    return null; // before the decider sees an event after the gap
                }
                explained = missing;
                Recorded<E> event = hasNext ? pages.next() : null;
                if (event == null || event.version() > lastVersion) {
                    break;
                }
                state = event.version() > start.version() ? evolve.apply(state, event) : state;
            }
            boolean isEmpty = pages.lastVersion() < 0;
            if (isEmpty && (given == null || calls.await(given) >= 0) && hasExpired()) {
                return null;
            }
            long version = Math.max(start.version(), Math.min(shown(), lastVersion));
            return new Known<>(state, version, isEmpty);
        }

        private boolean hasExpired() {
            found = new Lookup(calls).life(stream);
            return found.begins() > life.begins() || found.firstLeft() > life.firstLeft();
        }

        /** Returns the version up to which the node has returned all existing events. */
        long shown() {
            return Math.max(pages.lastVersion(), life.firstLeft() - 1);
        }
    }

    /** Returns a state of this generation to which its remaining events can be applied. */
    private Known<S> within(Life life, Known<S> known) {
        Known<S> start =
                known.version() < life.begins()
                        ? new Known<>(initial.get(), life.begins() - 1)
                        : known;
        long lastGone = life.firstLeft() - 1;
        Known<S> covered = start.version() >= lastGone ? start : covering.apply(lastGone);
        if (covered == null) {
            throw calls.exceptions().expiredEvents(stream, start.version() + 1, lastGone);
        }
        return covered;
    }

    private void pause(long millis) {
        try {
            TimeUnit.MILLISECONDS.sleep(millis);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw calls.exceptions()
                    .unavailable("interrupted while waiting for a node to catch up");
        }
    }
}
