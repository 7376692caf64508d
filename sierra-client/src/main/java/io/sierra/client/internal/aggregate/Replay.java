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
 * Makes a state of the events of a stream's present life. Events expire oldest first, so a read
 * that finds the last event of a state, and no gap behind it, has missed nothing. Only otherwise
 * the server is asked what became of the stream.
 *
 * @param initial gives the state before the first event
 * @param covering gives a snapshot of this version or a later one; null if there is none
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
     * Applies the events after a state. A node may lag for a moment, so it is asked until it shows
     * this version.
     *
     * @throws ExpiredEventsException if events are missing
     */
    public Known<S> readOn(Known<S> known, long version) {
        return readOn(known, version, Long.MAX_VALUE);
    }

    /** The same, without the events after {@code lastVersion}. */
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

    /** One read of the events behind a state that belongs to a life. */
    private final class Attempt {
        private final Known<S> start;
        private final Life life;
        private final long firstVersion;
        private final EventCursor<E> pages;

        /** The life according to the last answer. */
        private Life found;

        Attempt(Known<S> start, Life life) {
            this.start = start;
            this.life = life;
            this.found = life;
            this.firstVersion = Math.max(start.version(), life.firstLeft());
            this.pages = readFrom.apply(firstVersion);
        }

        /** Null if events have expired that the life does not tell of. */
        @Nullable Known<S> read(long lastVersion) {
            // Travels with the first page, so that a new stream takes no second round trip.
            CompletableFuture<Long> given =
                    start.version() < 0 ? new Lookup(calls).askLastVersion(stream) : null;
            S state = start.state();
            long explained = 0;
            while (true) {
                boolean hasNext = pages.hasNext();
                long missing = pages.missingFrom(firstVersion);
                if (missing > explained && hasExpired()) {
                    return null; // before the rules see an event behind the gap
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

        /** Version up to which the node has shown all that there is. */
        long shown() {
            return Math.max(pages.lastVersion(), life.firstLeft() - 1);
        }
    }

    /** A state of this life that the events which are left go on from. */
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
