package io.sierra.client;

import io.sierra.client.internal.aggregate.AggregateState;
import io.sierra.client.internal.aggregate.StreamReplayer;
import io.sierra.client.internal.connection.RetryingCommandSender;
import io.sierra.client.internal.request.EventLookup;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads the streams for one attempt of a decision, and records the versions on which the attempt
 * depends. Not thread-safe.
 */
final class ReadSet {
    /** What a read does if events have expired. */
    enum OnExpired {
        FAIL,
        /** Fails with a message that names {@link DecisionTransaction#readRemaining}. */
        SUGGEST_READ_REMAINING,
        SKIP
    }

    private final RetryingCommandSender dispatcher;
    private final Map<String, Long> leastVersions;

    /** The last version that was assigned in each stream; -1 if there is none. */
    private final Map<String, Long> versions = new LinkedHashMap<>();

    /** The streams that had events. Deleting a stream does not change its version. */
    private final Set<String> existing = new LinkedHashSet<>();

    private boolean isConsistent = true;

    /**
     * Creates an empty set.
     *
     * @param leastVersions the versions that the reads must reach, even on a node that lags
     */
    ReadSet(RetryingCommandSender dispatcher, Map<String, Long> leastVersions) {
        this.dispatcher = dispatcher;
        this.leastVersions = leastVersions;
    }

    /** Returns the events of a stream's current generation. */
    <E> List<Recorded<E>> read(
            TypedEvents<E> events, String stream, OnExpired onExpired, boolean allowsErased) {
        return fold(
                events,
                stream,
                onExpired,
                allowsErased,
                ArrayList::new,
                (List<Recorded<E>> all, Recorded<E> event) -> {
                    all.add(event);
                    return all;
                });
    }

    /** Folds the events of a stream. All reads of one stream end at the same version. */
    <E, S extends @Nullable Object> S fold(
            TypedEvents<E> events,
            String stream,
            OnExpired onExpired,
            boolean allowsErased,
            Supplier<S> initial,
            BiFunction<S, Recorded<E>, S> evolve) {
        Accumulator<S, E> state = new Accumulator<>(initial, evolve);
        LongFunction<@Nullable AggregateState<Boolean>> covering =
                lastExpired ->
                        switch (onExpired) {
                            case FAIL -> null;
                            case SUGGEST_READ_REMAINING -> throw expired(stream, lastExpired);
                            case SKIP -> new AggregateState<>(state.restart(), lastExpired);
                        };
        Long known = versions.get(stream);
        AggregateState<Boolean> read =
                new StreamReplayer<Boolean, E>(
                                from -> events.raw().read(stream).current().from(from).cursor(),
                                events.types().decoder(),
                                allowsErased,
                                dispatcher,
                                stream,
                                state::restart,
                                (unused, event) -> state.apply(event),
                                covering)
                        .catchUp(
                                new AggregateState<>(true, -1),
                                known == null ? leastVersions.getOrDefault(stream, -1L) : known,
                                known == null ? Long.MAX_VALUE : known);
        record(stream, read.version(), /* exists= */ !read.isEmpty());
        return state.value;
    }

    /** Hides a state from the replayer, which would search all its fields for modifications. */
    private static final class Accumulator<S extends @Nullable Object, E> {
        private final Supplier<S> initial;
        private final BiFunction<S, Recorded<E>, S> evolve;
        private S value;

        Accumulator(Supplier<S> initial, BiFunction<S, Recorded<E>, S> evolve) {
            this.initial = initial;
            this.evolve = evolve;
            this.value = initial.get();
        }

        boolean restart() {
            value = initial.get();
            return true;
        }

        boolean apply(Recorded<E> event) {
            value = evolve.apply(value, event);
            return true;
        }
    }

    private static ExpiredEventsException expired(String stream, long lastExpired) {
        return new ExpiredEventsException(
                "the events of stream %s up to version %d have expired: call readRemaining() to decide without them"
                        .formatted(stream, lastExpired));
    }

    private void record(String stream, long version, boolean exists) {
        Long known = versions.putIfAbsent(stream, version);
        if (known != null && (known != version || existing.contains(stream) != exists)) {
            isConsistent = false;
        }
        if (exists) {
            existing.add(stream);
        }
    }

    /** Makes the attempt depend on the current versions of those streams that it has not read. */
    void include(Collection<String> streams) {
        List<String> unread = streams.stream().filter(id -> !versions.containsKey(id)).toList();
        versions.putAll(latest(dispatcher, unread));
    }

    /** Returns the last version of each stream according to its leader, in one round trip. */
    static Map<String, Long> latest(RetryingCommandSender dispatcher, Collection<String> streams) {
        EventLookup lookup = new EventLookup(dispatcher);
        Map<String, CompletableFuture<Long>> replies = new LinkedHashMap<>();
        streams.forEach(stream -> replies.put(stream, lookup.lastVersionAsync(stream)));
        Map<String, Long> latest = new LinkedHashMap<>();
        replies.forEach((stream, reply) -> latest.put(stream, dispatcher.await(reply)));
        return latest;
    }

    Map<String, Long> versions() {
        return Collections.unmodifiableMap(versions);
    }

    Set<String> existing() {
        return Collections.unmodifiableSet(existing);
    }

    /** Returns false if two reads of one stream have differed. */
    boolean isConsistent() {
        return isConsistent;
    }
}
