package io.sierra.client.internal.aggregate;

import io.sierra.client.ErasedEventException;
import io.sierra.client.ExpiredEventsException;
import io.sierra.client.Recorded;
import io.sierra.client.UnavailableException;
import io.sierra.client.internal.codec.EventDecoder;
import io.sierra.client.internal.connection.RetryingCommandSender;
import io.sierra.client.internal.request.EventLookup;
import io.sierra.client.internal.request.StreamGeneration;
import io.sierra.client.resp.StoredEvent;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Rebuilds an aggregate's state by replaying the events of its stream's current generation (those
 * since the stream was last deleted), and falls back on a snapshot if required events have expired.
 *
 * <p>Events expire oldest first, so a read is complete if it finds the state's last event and no
 * gap after it. Only otherwise is the server asked for the stream's generation.
 *
 * @param readFrom returns the events from a version on, including erased events
 * @param allowsErased whether a state may lack erased events
 * @param initial supplies the state before the first event
 * @param covering returns a snapshot at or after the given version, or null
 */
public record StreamReplayer<S, E>(
        LongFunction<StreamIterator> readFrom,
        EventDecoder<E> decoder,
        boolean allowsErased,
        RetryingCommandSender dispatcher,
        String stream,
        Supplier<S> initial,
        BiFunction<S, Recorded<E>, S> evolve,
        LongFunction<@Nullable AggregateState<S>> covering) {
    private static final long MAX_BACKOFF_MILLIS = 64;

    /**
     * Applies the events after {@code known}, polling until the node has reached {@code version}.
     *
     * @throws ExpiredEventsException if required events have expired
     * @throws ErasedEventException if the state would lack an erased event, unless that is allowed
     */
    public AggregateState<S> catchUp(AggregateState<S> known, long version) {
        return catchUp(known, version, Long.MAX_VALUE);
    }

    /** Applies the events after {@code known}, but none after {@code lastVersion}. */
    public AggregateState<S> catchUp(AggregateState<S> known, long version, long lastVersion) {
        long since = System.nanoTime();
        ReadAttempt attempt = new ReadAttempt(known, StreamGeneration.UNTRIMMED);
        for (long pause = 1; ; pause = Math.min(2 * pause, MAX_BACKOFF_MILLIS)) {
            AggregateState<S> read = attempt.read(lastVersion);
            StreamGeneration generation = read == null ? attempt.found : attempt.generation;
            long wanted = Math.max(version, attempt.start.version());
            if (read == null) {
                attempt = new ReadAttempt(startingStateIn(generation, attempt.start), generation);
            } else if (attempt.readUpTo() >= wanted) {
                return read;
            } else if (System.nanoTime() - since > dispatcher.timeoutNanos()) {
                throw new UnavailableException(
                        "timed out waiting for a node to return version %d of stream %s"
                                .formatted(wanted, stream));
            } else {
                pause(pause);
                attempt = new ReadAttempt(read, generation);
            }
        }
    }

    /** One read of the events after a state, assuming a given stream generation. */
    private final class ReadAttempt {
        private final AggregateState<S> start;
        private final StreamGeneration generation;
        private final long firstVersion;
        private final StreamIterator pages;

        /** The generation that the server last reported. */
        private StreamGeneration found;

        ReadAttempt(AggregateState<S> start, StreamGeneration generation) {
            this.start = start;
            this.generation = generation;
            this.found = generation;
            this.firstVersion = Math.max(start.version(), generation.firstRetained());
            this.pages = readFrom.apply(firstVersion);
        }

        /** Returns the new state, or null if more events have expired than was assumed. */
        @Nullable AggregateState<S> read(long lastVersion) {
            // Pipelined with the first page, so that a new stream takes only one round trip.
            CompletableFuture<Long> lastAssigned =
                    start.version() < 0
                            ? new EventLookup(dispatcher).lastVersionAsync(stream)
                            : null;
            S state = start.state();
            long erased = erasedVersionOf(start);
            long explained = 0;
            while (true) {
                boolean hasNext = pages.hasNext();
                long missing = pages.missingFrom(firstVersion);
                if (missing > explained && hasExpired()) {
                    return null; // stop before the decider sees an event after the gap
                }
                explained = missing;
                StoredEvent event = hasNext ? pages.nextStored() : null;
                if (event == null || event.version() > lastVersion) {
                    break;
                } else if (event.version() <= start.version()) {
                    continue;
                }
                if (event.isErased() && erased == AggregateState.COMPLETE) {
                    erased = event.version();
                }
                requireAllowed(erased);
                if (decoder.isVisible().test(event)) {
                    state = evolve.apply(state, decoder.read().apply(event));
                }
            }
            boolean isEmpty = pages.lastVersion() < 0;
            if (isEmpty
                    && (lastAssigned == null || dispatcher.await(lastAssigned) >= 0)
                    && hasExpired()) {
                return null;
            }
            requireAllowed(erased);
            long version = Math.max(start.version(), Math.min(readUpTo(), lastVersion));
            return new AggregateState<>(
                    state,
                    version,
                    isEmpty,
                    erased,
                    start.checkpoint().max(pages.checkpoint()),
                    start.image().next(state));
        }

        private boolean hasExpired() {
            found = new EventLookup(dispatcher).generation(stream);
            return found.startVersion() > generation.startVersion()
                    || found.firstRetained() > generation.firstRetained();
        }

        /** Returns the version up to which the node has returned all existing events. */
        long readUpTo() {
            return Math.max(pages.lastVersion(), generation.firstRetained() - 1);
        }
    }

    private long erasedVersionOf(AggregateState<S> known) {
        return known.erasedVersion() == AggregateState.UNCHECKED
                ? new EventLookup(dispatcher)
                        .firstErasedVersion(stream, known.version())
                        .orElse(AggregateState.COMPLETE)
                : known.erasedVersion();
    }

    private void requireAllowed(long erasedVersion) {
        if (erasedVersion != AggregateState.COMPLETE && !allowsErased) {
            throw new ErasedEventException(stream, erasedVersion);
        }
    }

    /** Returns a state of this generation to which its remaining events can be applied. */
    private AggregateState<S> startingStateIn(
            StreamGeneration generation, AggregateState<S> known) {
        AggregateState<S> start =
                known.version() < generation.startVersion()
                        ? new AggregateState<>(initial.get(), generation.startVersion() - 1)
                        : known;
        long lastExpired = generation.firstRetained() - 1;
        AggregateState<S> covered =
                start.version() >= lastExpired ? start : covering.apply(lastExpired);
        if (covered == null) {
            throw new ExpiredEventsException(stream, start.version() + 1, lastExpired);
        }
        return covered;
    }

    private void pause(long millis) {
        try {
            TimeUnit.MILLISECONDS.sleep(millis);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new UnavailableException("interrupted while waiting for a node to catch up");
        }
    }
}
