package io.sierra.client;

import io.sierra.client.internal.Published;
import io.sierra.client.internal.aggregate.SnapshotStore;
import io.sierra.client.internal.aggregate.StreamReplayer;
import io.sierra.client.internal.aggregate.VersionedState;
import io.sierra.client.internal.connection.RetryingDispatcher;
import io.sierra.client.internal.history.Checkpoint;
import io.sierra.client.internal.history.HistoryCheck;
import io.sierra.client.internal.request.AppendRequest;
import io.sierra.client.internal.request.EventIds;
import io.sierra.client.internal.request.EventLookup;
import io.sierra.client.internal.request.ScanTarget;
import io.sierra.client.internal.subscription.ClientContext;
import io.sierra.client.resp.StoredEvent;
import io.sierra.protocol.version.ExpectedVersion;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Executes commands against aggregates with optimistic concurrency: loads the state of a stream,
 * calls the {@link Decider}, appends the resulting events, and retries after a conflict. Created by
 * {@link TypedEvents#handler}. Thread-safe.
 *
 * <p>The 1,000 most recently used states are cached, so most commands take one round trip: the
 * expected version of the append detects a stale state. After a reconnect, a cached state is
 * checked against the store before its next use.
 */
public final class CommandHandler<C, S, E> {
    private static final int DEFAULT_ATTEMPTS = 5;
    private static final int CACHED_STATES = 1000;

    /** How long to omit {@code IF_EXISTS} before testing whether the server was upgraded. */
    private static final long OLDER_SERVER_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final TypedEvents<E> events;
    private final ClientContext context;
    private final RetryingDispatcher dispatcher;
    private final HistoryCheck history;
    private final Decider<C, S, E> decider;
    private final int attempts;
    private final @Nullable SnapshotStore<S> snapshots;
    private final Map<String, CachedState<S>> states;

    /** Until this time, appends omit {@code IF_EXISTS}, because an older server rejected it. */
    @Published private volatile long omitIfExistsUntilNanos = System.nanoTime();

    /**
     * The result of a command.
     *
     * @param state the state after the command
     * @param events the events that the command produced; empty if there was nothing to do
     * @param version the stream's last version; -1 if the stream is empty
     * @param repeated true if an earlier call with the same {@link CommandId} had already executed
     *     the command; false if this call executed it, even if the client had to resend the append
     */
    public record Outcome<S, E>(S state, List<E> events, long version, boolean repeated) {}

    /** A state, and the connection epoch in which the store was known to have its events. */
    private record CachedState<S>(VersionedState<S> known, long epoch) {}

    CommandHandler(TypedEvents<E> events, ClientContext context, Decider<C, S, E> decider) {
        this(events, context, decider, DEFAULT_ATTEMPTS, /* snapshots= */ null);
    }

    private CommandHandler(
            TypedEvents<E> events,
            ClientContext context,
            Decider<C, S, E> decider,
            int attempts,
            @Nullable SnapshotStore<S> snapshots) {
        this.events = events;
        this.context = context;
        this.dispatcher = context.dispatcher();
        this.history =
                new HistoryCheck(
                        dispatcher,
                        "a command handler",
                        "Restart the application to discard its cached states");
        this.decider = decider;
        this.attempts = attempts;
        this.snapshots = snapshots;
        this.states = Collections.synchronizedMap(new StateCache<>());
    }

    private static final class StateCache<S> extends LinkedHashMap<String, CachedState<S>> {
        private static final long serialVersionUID = 1L;

        private StateCache() {
            super(16, 0.75f, /* accessOrder= */ true);
        }

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, CachedState<S>> eldest) {
            return size() > CACHED_STATES;
        }
    }

    /** Returns a handler that tries a command this many times on conflicts. The default is 5. */
    public CommandHandler<C, S, E> attempts(int newAttempts) {
        if (newAttempts < 1) {
            throw new IllegalArgumentException(
                    "attempts must be at least 1, but got " + newAttempts);
        }
        return new CommandHandler<>(events, context, decider, newAttempts, snapshots);
    }

    /**
     * Returns a handler that stores a snapshot every {@code everyEvents} events, so that long
     * streams need not be replayed from the start. Snapshots go to the stream {@code <stream>~}, so
     * a stream whose id has the maximum length of 255 bytes gets none.
     *
     * <p>Existing snapshots are ignored once the fields of the state class change or an event class
     * gets a new version.
     *
     * @param version increase this to ignore existing snapshots when the meaning of a field changes
     */
    public CommandHandler<C, S, E> snapshots(int everyEvents, Class<S> state, int version) {
        return new CommandHandler<>(
                events,
                context,
                decider,
                attempts,
                new SnapshotStore<>(
                        dispatcher,
                        range -> new EventQuery<>(dispatcher, EventTypes.raw(), range),
                        events.types().codec(),
                        events.types().versions(),
                        everyEvents,
                        state,
                        version));
    }

    /** Executes a command without a {@link CommandId} and without metadata. */
    public Outcome<S, E> handle(String stream, C command) {
        return handle(stream, command, /* id= */ null, Metadata.NONE);
    }

    /**
     * Executes a command against a stream. Calls with the same id take effect only once.
     *
     * @param id makes the call idempotent; null if the caller never retries the command
     * @throws ConflictException if every attempt conflicted with another writer
     * @throws ExpiredEventsException if events have expired that no snapshot covers
     * @throws DivergedException if the store no longer has the events of the stream's cached state
     * @throws RuntimeException whatever the decider throws to reject the command
     */
    public Outcome<S, E> handle(
            String stream, C command, @Nullable CommandId id, Metadata metadata) {
        VersionedState<S> known = cachedOrLoaded(stream);
        int attempt = 1;
        boolean wasDeleted = false;
        while (true) {
            Decision<E> decision = decide(known, command);
            if (decision.events().isEmpty()) {
                VersionedState<S> newest = current(stream, known);
                if (newest.version() == known.version() && newest.isEmpty() == known.isEmpty()) {
                    return withoutEvents(stream, id, known, decision);
                }
                known = newest;
                continue;
            }
            try {
                return append(stream, known, decision.events(), id, metadata);
            } catch (ConflictException e) {
                if (!wasDeleted && e.isStreamMissing()) {
                    wasDeleted = true; // the stream was deleted; this does not count as an attempt
                } else if (attempt++ == attempts) {
                    throw e;
                }
                known = catchUp(stream, known, e.currentVersion());
            }
        }
    }

    /** The decider's result: events, or the exception that rejects the command. */
    private record Decision<E>(List<E> events, @Nullable RuntimeException rejection) {}

    private Decision<E> decide(VersionedState<S> known, C command) {
        try {
            return new Decision<>(decider.decide(known.state(), command), null);
        } catch (RuntimeException e) {
            return new Decision<>(List.of(), e);
        }
    }

    private Outcome<S, E> withoutEvents(
            String stream, @Nullable CommandId id, VersionedState<S> known, Decision<E> decision) {
        Outcome<S, E> before = id == null ? null : findEarlierOutcome(stream, id, known);
        if (before != null) {
            return before;
        }
        if (decision.rejection() != null) {
            throw decision.rejection();
        }
        return new Outcome<>(known.state(), List.of(), known.version(), /* repeated= */ false);
    }

    private Outcome<S, E> append(
            String stream,
            VersionedState<S> known,
            List<E> decided,
            @Nullable CommandId id,
            Metadata metadata) {
        IdConflictException conflict = null;
        long epoch = dispatcher.connectionEpoch();
        try {
            Appended appended = store(stream, known, decided, id, metadata);
            long version = appended.lastVersion();
            // A stream that was read as empty may have been written and deleted after that read.
            if (version == known.version() + decided.size()
                    || (known.version() < 0 && id == null)) {
                S state = known.state();
                for (E event : decided) {
                    state = decider.evolve(state, event);
                }
                Checkpoint end =
                        Checkpoint.afterVersion(version, appended.ids().get(decided.size() - 1));
                cache(
                        stream,
                        known.version(),
                        new VersionedState<>(state, version, /* isEmpty= */ false, end),
                        epoch);
                return new Outcome<>(state, decided, version, /* repeated= */ false);
            }
            if (!lookup().hasVersion(stream, version)
                    && lookup().generation(stream).firstRetained() > version) {
                // The command was already executed, and its events have expired.
                VersionedState<S> now = current(stream, known);
                return new Outcome<>(now.state(), List.of(), now.version(), /* repeated= */ true);
            }
        } catch (IdConflictException e) {
            conflict = e;
        }
        return outcomeOfDuplicate(stream, known, id, conflict);
    }

    /**
     * Appends the events. A deleted stream keeps its last version, so the append also requires that
     * the stream still has events. Otherwise the state could be of an earlier generation.
     */
    private Appended store(
            String stream,
            VersionedState<S> known,
            List<E> decided,
            @Nullable CommandId id,
            Metadata metadata) {
        ExpectedVersion expected =
                known.version() < 0 ? ExpectedVersion.empty() : ExpectedVersion.at(known.version());
        Transaction<E> transaction =
                events.transaction(id).append(stream, expected, decided, metadata);
        if (known.isEmpty() || System.nanoTime() - omitIfExistsUntilNanos < 0) {
            return transaction.commit();
        }
        try {
            return transaction.ifExists(true).commit();
        } catch (RefusedException e) {
            Appended appended = transaction.ifExists(false).commit();
            omitIfExistsUntilNanos = System.nanoTime() + OLDER_SERVER_NANOS;
            return appended;
        }
    }

    private EventLookup lookup() {
        return new EventLookup(dispatcher);
    }

    /** Returns the outcome of a command that is already stored, perhaps with other events. */
    private Outcome<S, E> outcomeOfDuplicate(
            String stream,
            VersionedState<S> known,
            @Nullable CommandId id,
            @Nullable IdConflictException conflict) {
        Outcome<S, E> before;
        try {
            before = findEarlierOutcome(stream, id, current(stream, known));
        } catch (UnavailableException e) {
            throw new OutcomeUnknownException(
                    "the events of the command were stored, but reading them back failed: "
                            + e.getMessage());
        }
        if (before == null) {
            throw conflict == null
                    ? new OutcomeUnknownException(
                            "the events of the command were stored, but cannot be read back yet")
                    : conflict;
        }
        return before;
    }

    /** Returns the outcome of an earlier execution of the command, or null if none is stored. */
    private @Nullable Outcome<S, E> findEarlierOutcome(
            String stream, @Nullable CommandId id, VersionedState<S> known) {
        if (id == null) {
            return null;
        }
        int keyHash = AppendRequest.keyOf(stream).hash();
        StoredEvent first =
                lookup().find(EventIds.derive(id.id(), stream, keyHash, 0)).orElse(null);
        if (first == null) {
            return null;
        }
        List<E> produced = new ArrayList<>();
        long last = first.version();
        for (Recorded<E> event : events.read(stream).from(first.version())) {
            int index = (int) (event.version() - first.version());
            if (!event.id().equals(EventIds.derive(id.id(), stream, keyHash, index))) {
                break;
            }
            produced.add(event.event());
            last = event.version();
        }
        VersionedState<S> current = catchUp(stream, known, last);
        return new Outcome<>(current.state(), produced, current.version(), /* repeated= */ true);
    }

    /**
     * Returns the current state of a stream.
     *
     * @throws ExpiredEventsException if events have expired that no snapshot covers
     * @throws DivergedException if the store no longer has the events of the stream's cached state
     */
    public S state(String stream) {
        return current(stream, cachedOrLoaded(stream)).state();
    }

    private VersionedState<S> cachedOrLoaded(String stream) {
        VersionedState<S> known = verifiedState(stream);
        return known == null ? load(stream) : known;
    }

    /** Returns the cached state or null, after checking it if the client has reconnected since. */
    private @Nullable VersionedState<S> verifiedState(String stream) {
        long epoch = dispatcher.connectionEpoch();
        CachedState<S> cached = states.get(stream);
        if (cached == null) {
            return null;
        }
        if (cached.epoch() != epoch) {
            VersionedState<S> known = cached.known();
            try {
                var unused =
                        dispatcher.await(
                                history.verify(
                                        ScanTarget.ofStream(stream, AppendRequest.keyOf(stream)),
                                        known.checkpoint().withPosition(known.version() + 1)));
            } catch (DivergedException e) {
                context.divergences().put(CommandHandler.class, e);
                throw e;
            }
            states.replace(stream, cached, new CachedState<>(known, epoch));
        }
        return cached.known();
    }

    /** Updates a state to the last version on the stream's leader, because followers may lag. */
    private VersionedState<S> current(String stream, VersionedState<S> known) {
        CompletableFuture<Long> leaderVersion = lookup().lastVersionAsync(stream);
        // If the state's last event has expired, the state may be of an earlier generation.
        boolean isAlive = known.isEmpty() || lookup().hasVersion(stream, known.version());
        long last = dispatcher.await(leaderVersion);
        var unused = verifiedState(stream); // the calls may have reconnected
        boolean isCurrent =
                last == known.version()
                        && (isAlive || lookup().generation(stream).firstRetained() <= last);
        return isCurrent ? known : catchUp(stream, known, last);
    }

    private VersionedState<S> load(String stream) {
        return catchUp(stream, start(stream), -1);
    }

    /** Returns the newest snapshot, or the initial state if there is none. */
    private VersionedState<S> start(String stream) {
        VersionedState<S> snapshot = snapshots == null ? null : snapshots.newest(stream);
        return snapshot == null ? new VersionedState<>(decider.initial(), -1) : snapshot;
    }

    /** Updates {@code known} to at least {@code version}, and caches the new state. */
    private VersionedState<S> catchUp(String stream, VersionedState<S> known, long version) {
        long epoch = dispatcher.connectionEpoch();
        var unused = verifiedState(stream); // an earlier call of this command may have reconnected
        VersionedState<S> current = replay(stream).catchUp(known, version);
        cache(stream, known.version(), current, epoch);
        return current;
    }

    private StreamReplayer<S, E> replay(String stream) {
        return new StreamReplayer<>(
                from -> events.read(stream).from(from).cursor(),
                dispatcher,
                stream,
                decider::initial,
                (state, event) -> decider.evolve(state, event.event()),
                version -> snapshots == null ? null : snapshots.covering(stream, version));
    }

    private void cache(String stream, long before, VersionedState<S> known, long epoch) {
        if (known.version() < 0) {
            return; // an append would expect "empty", which also holds after a write and a deletion
        }
        // Emptiness is not cached, because deleting a stream does not change its version.
        VersionedState<S> kept =
                new VersionedState<>(
                        known.state(), known.version(), /* isEmpty= */ false, known.checkpoint());
        states.merge(
                stream,
                new CachedState<>(kept, epoch),
                (old, now) -> old.known().version() > now.known().version() ? old : now);
        if (snapshots != null && !known.isEmpty()) {
            snapshots.store(
                    stream,
                    before,
                    known.version(),
                    () -> rebuildFromStore(stream, known.version()));
        }
    }

    /**
     * Rebuilds the state for a snapshot from the store. The cached state may still contain data of
     * erased events, which a snapshot must not bring back.
     */
    private VersionedState<S> rebuildFromStore(String stream, long version) {
        return replay(stream).catchUp(start(stream), /* version= */ -1, /* lastVersion= */ version);
    }
}
