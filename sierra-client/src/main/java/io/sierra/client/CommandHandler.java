package io.sierra.client;

import io.sierra.client.internal.Published;
import io.sierra.client.internal.aggregate.AggregateState;
import io.sierra.client.internal.aggregate.ConflictRetryQueue;
import io.sierra.client.internal.aggregate.InitialStateMutationGuard;
import io.sierra.client.internal.aggregate.SnapshotFormat;
import io.sierra.client.internal.aggregate.SnapshotStore;
import io.sierra.client.internal.aggregate.StreamReplayer;
import io.sierra.client.internal.connection.RetryingCommandSender;
import io.sierra.client.internal.history.AnchoredCheckpoint;
import io.sierra.client.internal.history.CheckpointDivergenceCheck;
import io.sierra.client.internal.request.AppendRequest;
import io.sierra.client.internal.request.EventIdDeriver;
import io.sierra.client.internal.request.EventLookup;
import io.sierra.client.internal.request.ScanTarget;
import io.sierra.client.internal.request.StreamTrimmer;
import io.sierra.client.internal.subscription.ClientContext;
import io.sierra.protocol.version.ExpectedVersion;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Executes commands against aggregates with optimistic concurrency: loads the state of a stream,
 * calls the {@link Decider}, appends the resulting events, and retries after a conflict. Created by
 * {@link TypedEvents#handler}. Thread-safe.
 *
 * <p>The 1,000 most recently used states are cached, so most commands take one round trip: the
 * expected version of the append detects a stale state. After a reconnect, a cached state is
 * checked against the store before its next use. Once a state is modified in place, the handler
 * stops caching and loads a new state for each call. A state with a part that the handler cannot
 * inspect is also loaded for each call.
 */
public final class CommandHandler<C, S, E> {
    private static final System.Logger LOG = System.getLogger("io.sierra.client");
    private static final int DEFAULT_ATTEMPTS = 5;
    private static final Duration DEFAULT_RETRY_WINDOW = Duration.ofDays(1);
    private static final int CACHED_STATES = 1000;

    /** How long to omit {@code IF_EXISTS} before testing whether the permissions have changed. */
    private static final long DENIED_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final TypedEvents<E> events;
    private final ClientContext context;
    private final RetryingCommandSender dispatcher;
    private final CheckpointDivergenceCheck history;
    private final Decider<C, S, E> decider;
    private final int attempts;
    private final Duration retryWindow;
    private final @Nullable SnapshotStore<S> snapshots;
    private final boolean allowsErased;
    private final Map<String, CachedState<S>> states;
    private final InitialStateMutationGuard<S> mutations;

    /** A handler that shares no state between calls; null if this is that handler. */
    private final @Nullable CommandHandler<C, S, E> uncached;

    /** True once a state has been modified in place. All calls then use {@link #uncached}. */
    @Published private volatile boolean isStateMutable;

    /** Until this time, appends omit {@code IF_EXISTS}, because the user may not run EMAPPEND. */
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
    public record Outcome<S, E>(S state, List<E> events, long version, boolean repeated)
            implements Positioned {
        /**
         * Returns the position of the command's events or, if it stored nothing, of the stream's
         * last event at that time. The latter takes a read.
         */
        @Override
        public Optional<Appended> position() {
            return PositionedEventList.positionOf(events);
        }

        @Override
        public List<Appended> otherReads() {
            return PositionedEventList.otherReadsOf(events);
        }
    }

    /** A state, and the connection epoch in which the store was known to have its events. */
    private record CachedState<S>(AggregateState<S> known, long epoch) {}

    /** Aborts a call that has used a shared state while that state was modified. */
    private static final class StateModifiedException extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }

    private record Options<S>(
            int attempts,
            Duration retryWindow,
            @Nullable SnapshotStore<S> snapshots,
            boolean allowsErased) {}

    CommandHandler(TypedEvents<E> events, ClientContext context, Decider<C, S, E> decider) {
        this(
                events,
                context,
                decider,
                new Options<>(
                        DEFAULT_ATTEMPTS,
                        DEFAULT_RETRY_WINDOW,
                        /* snapshots= */ null,
                        /* allowsErased= */ false),
                /* caches= */ true);
    }

    private CommandHandler(
            TypedEvents<E> events,
            ClientContext context,
            Decider<C, S, E> decider,
            Options<S> options,
            boolean caches) {
        this.events = events;
        this.context = context;
        this.dispatcher = context.dispatcher();
        this.history =
                new CheckpointDivergenceCheck(
                        dispatcher,
                        "a command handler",
                        "Restart the application to discard its cached states");
        this.decider = decider;
        this.attempts = options.attempts();
        this.retryWindow = options.retryWindow();
        this.snapshots = options.snapshots();
        this.allowsErased = options.allowsErased();
        this.states = Collections.synchronizedMap(new StateCache<>());
        this.mutations = new InitialStateMutationGuard<>(decider.initial());
        this.uncached =
                caches
                        ? new CommandHandler<>(
                                events, context, decider, options, /* caches= */ false)
                        : null;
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
        return with(new Options<>(newAttempts, retryWindow, snapshots, allowsErased));
    }

    /**
     * Returns a handler whose {@link #trimToSnapshots} keeps the events of a command with a {@link
     * CommandId} for this long, so that a retry is recognized. The default is 24 hours.
     */
    public CommandHandler<C, S, E> retryWindow(Duration window) {
        if (window.isNegative()) {
            throw new IllegalArgumentException(
                    "the retry window must not be negative, but got " + window);
        }
        return with(new Options<>(attempts, window, snapshots, allowsErased));
    }

    /** Returns a handler that builds its states without erased events, instead of failing. */
    public CommandHandler<C, S, E> allowErased() {
        return with(new Options<>(attempts, retryWindow, snapshots, /* allowsErased= */ true));
    }

    /**
     * Returns a handler that stores a snapshot every {@code everyEvents} events, so that long
     * streams need not be replayed from the start. Snapshots go to the stream {@code <stream>~}, so
     * a stream whose id has the maximum length of 255 bytes gets none.
     *
     * <p>Existing snapshots are ignored once the fields of the state class change or an event class
     * gets a new version. A state that does not read back with the same values is not stored; see
     * {@link SierraClient#snapshotFailures}.
     *
     * @param version increase this to ignore existing snapshots when the meaning of a field changes
     */
    public CommandHandler<C, S, E> snapshots(int everyEvents, Class<S> state, int version) {
        EventTypes<E> types = events.types();
        return with(
                new SnapshotStore<>(
                        dispatcher,
                        range -> new EventQuery<>(dispatcher, EventTypes.raw(), range).current(),
                        events.snapshotHealth(),
                        everyEvents,
                        new SnapshotFormat<>(types.codec(), types.versions(), state, version)));
    }

    /**
     * Returns a handler that converts snapshots of {@code version} to the next version. An upcast
     * is used only for a stream whose events have been trimmed; other streams are replayed.
     *
     * @param change modifies the snapshot's fields in place. A state that is not a JSON object is
     *     passed as the field {@code value}
     * @throws IllegalStateException if the handler has no {@link #snapshots}
     */
    public CommandHandler<C, S, E> upcastSnapshots(
            int version, Consumer<Map<String, Object>> change) {
        return upcastSnapshots(version, version + 1, change);
    }

    /**
     * Like {@link #upcastSnapshots(int, Consumer)}, but skips the versions between {@code from} and
     * {@code to}, which belong to other handlers of the same streams.
     */
    public CommandHandler<C, S, E> upcastSnapshots(
            int from, int to, Consumer<Map<String, Object>> change) {
        return with(requireSnapshots().withUpcaster(from, to, change));
    }

    private CommandHandler<C, S, E> with(SnapshotStore<S> store) {
        return with(new Options<>(attempts, retryWindow, store, allowsErased));
    }

    private CommandHandler<C, S, E> with(Options<S> options) {
        return new CommandHandler<>(events, context, decider, options, /* caches= */ true);
    }

    private SnapshotStore<S> requireSnapshots() {
        if (snapshots == null) {
            throw new IllegalStateException(
                    "this handler has no snapshots: call snapshots() first");
        }
        return snapshots;
    }

    /**
     * Permanently removes the events before the last event of this handler's newest snapshot, after
     * comparing that snapshot with a replay. Keeps the events that another kind of state needs
     * after its own newest snapshot, and the commands within the {@link #retryWindow}. Removes
     * nothing if this handler has no snapshot of the stream, or if a newer snapshot interferes with
     * the comparison.
     *
     * @throws IllegalStateException if the snapshot differs from the replayed state, the stream has
     *     the snapshot of another client's fold, or the handler has no {@link #snapshots}
     * @throws RefusedException if the user lacks permission, or a consumer group has yet to
     *     acknowledge one of the events
     */
    public Trimmed trimToSnapshots(String stream) {
        return trimToSnapshots(stream, TrimMode.WAIT_FOR_GROUPS);
    }

    /** Like {@link #trimToSnapshots(String)}, but can also remove unacknowledged events. */
    public Trimmed trimToSnapshots(String stream, TrimMode mode) {
        long covered =
                requireSnapshots().verifiedVersion(stream, decider.initial(), advance(stream));
        long version = covered <= 0 ? covered : firstRetryableVersion(stream, covered);
        if (version <= 0) {
            return new Trimmed(stream, 0, -1, -1);
        }
        return new StreamTrimmer(dispatcher, stream, AppendRequest.keyOf(stream))
                .trim(StreamTrimmer.newId(), mode, "BEFORE", version);
    }

    /** Returns the first version that a retry may look for, or {@code limit} if that is lower. */
    private long firstRetryableVersion(String stream, long limit) {
        Instant now = Instant.now();
        for (Recorded<RawEvent> event : events.raw().read(stream).current()) {
            if (event.version() >= limit || retryWindow.isZero()) {
                break;
            } else if (EventIdDeriver.isDerived(event.id())
                    && Duration.between(event.time(), now).compareTo(retryWindow) < 0) {
                return event.version();
            }
        }
        return limit;
    }

    private SnapshotStore.Replay<S> advance(String stream) {
        return (from, version) -> rebuild(stream, from, version, version);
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
     * @throws ErasedEventException if the state would lack an event, except with {@link
     *     #allowErased}
     * @throws DivergedException if the store no longer has the events of the stream's cached state
     * @throws IdConflictException if the id was already used for a different command
     * @throws RuntimeException whatever {@code decide} or {@code evolve} throws; nothing is stored
     */
    public Outcome<S, E> handle(
            String stream, C command, @Nullable CommandId id, Metadata metadata) {
        CommandInvocation<C> call = new CommandInvocation<>(stream, command, id, metadata);
        return withSafeState(handler -> {
            try (ConflictRetryQueue.Participant turns = events.turns().participant()) {
                return handler.execute(call, turns);
            }
        });
    }

    /** Runs a call with cached states, or without them if states are modified in place. */
    private <T> T withSafeState(Function<CommandHandler<C, S, E>, T> call) {
        if (!isStateMutable) {
            try {
                return call.apply(this);
            } catch (StateModifiedException e) {
                isStateMutable = true;
                states.clear();
                LOG.log(
                        Level.INFO,
                        "a state of {0} was modified in place, so its command handler no longer"
                                + " caches states",
                        decider.getClass().getName());
            }
        }
        return call.apply(Objects.requireNonNull(uncached));
    }

    /** Called after the decider has run, and before its result is stored, cached or returned. */
    private void checkForMutation(AggregateState<S> input) {
        mutations.requireInitialIntact();
        if (uncached != null && (isStateMutable || !input.isIntact())) {
            throw new StateModifiedException();
        }
    }

    private Outcome<S, E> execute(CommandInvocation<C> call, ConflictRetryQueue.Participant turns) {
        String stream = call.stream;
        AggregateState<S> known = cachedOrLoaded(stream);
        if (turns.awaitTurnIfContended(stream)) {
            known = catchUpAfterWait(stream, known, /* version= */ -1);
        }
        int attempt = 1;
        boolean wasDeleted = false;
        while (true) {
            Decision<S, E> decision = decide(call, known);
            if (decision.next().version() != known.version()) { // a newer snapshot has appeared
                known = load(stream);
                continue;
            }
            if (decision.events().isEmpty()) {
                turns.pass(); // a command without events causes no conflict
                AggregateState<S> newest = current(stream, known);
                if (newest.version() == known.version() && newest.isEmpty() == known.isEmpty()) {
                    return withoutEvents(call, newest, decision);
                }
                known = newest;
                continue;
            }
            try {
                return append(call, known, decision);
            } catch (ConflictException e) {
                if (!wasDeleted && e.isStreamMissing()) {
                    wasDeleted = true; // the stream was deleted; this does not count as an attempt
                } else if (!turns.wasReleased() && attempt++ == attempts) {
                    throw e;
                }
                turns.awaitTurn(stream);
                known = catchUpAfterWait(stream, known, e.currentVersion());
            }
        }
    }

    /** Catches up from the state that the preceding commands have cached, if that is newer. */
    private AggregateState<S> catchUpAfterWait(
            String stream, AggregateState<S> known, long version) {
        AggregateState<S> cached = verifiedState(stream);
        AggregateState<S> newest =
                cached != null && cached.version() > known.version() ? cached : known;
        return catchUp(stream, newest, version);
    }

    private Decision<S, E> decide(CommandInvocation<C> call, AggregateState<S> known) {
        Decision<S, E> decision =
                Decision.of(
                        decider,
                        mutations,
                        events.types(),
                        known,
                        call.command,
                        () -> unmodified(call.stream, known));
        checkForMutation(known);
        return decision;
    }

    /** Returns the state to pass to {@code evolve}, which is rebuilt if it may have changed. */
    private AggregateState<S> unmodified(String stream, AggregateState<S> known) {
        return claim(known)
                ? known
                : rebuild(stream, start(stream), known.version(), known.version());
    }

    /** A modified state that is shared passes here, because {@link #checkForMutation} follows. */
    private boolean claim(AggregateState<S> known) {
        return (uncached != null || known.isIntact()) && known.image().claim();
    }

    private Outcome<S, E> withoutEvents(
            CommandInvocation<C> call, AggregateState<S> known, Decision<S, E> decision) {
        Outcome<S, E> before = findEarlierOutcome(call, known);
        if (before != null) {
            return before;
        }
        if (decision.rejection() != null) {
            throw decision.rejection();
        }
        return outcomeWithoutEvents(call.stream, known, /* repeated= */ false);
    }

    private Outcome<S, E> outcomeWithoutEvents(
            String stream, AggregateState<S> known, boolean repeated) {
        return new Outcome<>(
                known.state(),
                PositionedEventList.none(events, stream, known.version()),
                known.version(),
                repeated);
    }

    private Outcome<S, E> append(
            CommandInvocation<C> call, AggregateState<S> known, Decision<S, E> decision) {
        String stream = call.stream;
        List<E> decided = decision.events();
        IdConflictException conflict = null;
        long epoch = dispatcher.connectionEpoch();
        var unused = verifiedState(stream); // the client may have reconnected during the decision
        try {
            Appended appended = store(call, known, decision);
            long version = appended.lastVersion();
            // A stream that was read as empty may have been written and deleted after that read.
            if (version == known.version() + decided.size()
                    || (known.version() < 0 && call.id == null)) {
                AnchoredCheckpoint end =
                        AnchoredCheckpoint.afterVersion(
                                version, appended.ids().get(decided.size() - 1));
                AggregateState<S> next = decision.next().at(version, end);
                cache(stream, known.version(), next, epoch);
                return new Outcome<>(
                        next.state(),
                        PositionedEventList.of(decided, appended),
                        version,
                        /* repeated= */ false);
            }
            if (call.id != null
                    && !lookup().hasVersion(stream, version)
                    && lookup().generation(stream).firstRetained() > version) {
                // The command was already executed, and its events have expired.
                return outcomeWithoutEvents(stream, current(stream, known), /* repeated= */ true);
            }
        } catch (IdConflictException e) {
            conflict = e;
        }
        return outcomeOfDuplicate(call, known, conflict);
    }

    /**
     * Appends the events. A deleted stream keeps its last version, so the append also requires that
     * the stream still has events. Otherwise the state could be of an earlier generation.
     */
    private Appended store(
            CommandInvocation<C> call, AggregateState<S> known, Decision<S, E> decision) {
        ExpectedVersion expected =
                known.version() < 0 ? ExpectedVersion.empty() : ExpectedVersion.at(known.version());
        Transaction<E> transaction = decision.addTo(events.transaction(call.id), call, expected);
        if (known.isEmpty() || System.nanoTime() - omitIfExistsUntilNanos < 0) {
            return transaction.commit();
        }
        return transaction.commitIfExists(
                () -> omitIfExistsUntilNanos = System.nanoTime() + DENIED_NANOS);
    }

    private EventLookup lookup() {
        return new EventLookup(dispatcher);
    }

    /** Returns the outcome of a command that is already stored, perhaps with other events. */
    private Outcome<S, E> outcomeOfDuplicate(
            CommandInvocation<C> call,
            AggregateState<S> known,
            @Nullable IdConflictException conflict) {
        Outcome<S, E> before;
        try {
            before = call.id == null ? null : findEarlierOutcome(call, current(call.stream, known));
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
            CommandInvocation<C> call, AggregateState<S> known) {
        CommandInvocation.Earlier<E> earlier = call.findEarlier(events, lookup());
        if (earlier == null) {
            return null;
        }
        call.requireRepeats(
                earlier,
                decider,
                events.types(),
                () -> stateBefore(call.stream, earlier.firstVersion()));
        AggregateState<S> current = catchUp(call.stream, known, earlier.appended().lastVersion());
        return new Outcome<>(
                current.state(),
                PositionedEventList.of(earlier.events(), earlier.appended()),
                current.version(),
                /* repeated= */ true);
    }

    /** Returns the state before a version, or the oldest state that can still be rebuilt. */
    private AggregateState<S> stateBefore(String stream, long version) {
        AggregateState<S> from = start(stream);
        if (from.version() >= version) {
            from = new AggregateState<>(decider.initial(), -1);
        }
        return rebuild(stream, from, version - 1, version - 1);
    }

    /**
     * Returns the current state of a stream.
     *
     * @throws ExpiredEventsException if events have expired that no snapshot covers
     * @throws ErasedEventException if the state would lack an event, except with {@link
     *     #allowErased}
     * @throws DivergedException if the store no longer has the events of the stream's cached state
     */
    public S state(String stream) {
        return withSafeState(
                handler -> handler.current(stream, handler.cachedOrLoaded(stream)).state());
    }

    private AggregateState<S> cachedOrLoaded(String stream) {
        AggregateState<S> known = verifiedState(stream);
        if (known == null) {
            return load(stream);
        }
        return known.image().isSpent() ? catchUp(stream, known, -1) : known;
    }

    /** Returns the cached state or null, after checking it if the client has reconnected since. */
    private @Nullable AggregateState<S> verifiedState(String stream) {
        long epoch = dispatcher.connectionEpoch();
        CachedState<S> cached = states.get(stream);
        if (cached == null) {
            return null;
        }
        if (cached.epoch() != epoch) {
            AggregateState<S> known = cached.known();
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
    private AggregateState<S> current(String stream, AggregateState<S> known) {
        CompletableFuture<Long> leaderVersion = lookup().lastVersionAsync(stream);
        // If the state's last event has expired, the state may be of an earlier generation.
        boolean isAlive = known.isEmpty() || lookup().hasVersion(stream, known.version());
        long last = dispatcher.await(leaderVersion);
        var unused = verifiedState(stream); // the calls may have reconnected
        boolean isCurrent =
                last == known.version()
                        && (isAlive || lookup().generation(stream).firstRetained() <= last);
        return isCurrent && known.isIntact() && !known.image().isSpent()
                ? known
                : catchUp(stream, known, last);
    }

    private AggregateState<S> load(String stream) {
        return catchUp(stream, start(stream), -1);
    }

    /** Returns the newest snapshot, or the initial state if there is none. */
    private AggregateState<S> start(String stream) {
        AggregateState<S> snapshot = snapshots == null ? null : snapshots.newest(stream);
        return snapshot == null ? new AggregateState<>(decider.initial(), -1) : snapshot;
    }

    /** Updates {@code known} to at least {@code version}, and caches the new state. */
    private AggregateState<S> catchUp(String stream, AggregateState<S> known, long version) {
        long epoch = dispatcher.connectionEpoch();
        var unused = verifiedState(stream); // an earlier call of this command may have reconnected
        // A state that evolve has seen may include events that were not stored.
        AggregateState<S> from = claim(known) ? known : start(stream);
        AggregateState<S> current;
        try {
            current = replay(stream).catchUp(from, Math.max(version, known.version()));
        } finally {
            checkForMutation(from);
        }
        cache(stream, known.version(), current, epoch);
        return current;
    }

    private StreamReplayer<S, E> replay(String stream) {
        return new StreamReplayer<>(
                from -> events.raw().read(stream).current().from(from).cursor(),
                events.types().decoder(),
                allowsErased,
                dispatcher,
                stream,
                decider::initial,
                (state, event) -> mutations.evolve(decider::evolve, state, event.event()),
                version ->
                        snapshots == null
                                ? null
                                : snapshots.covering(stream, version, advance(stream)));
    }

    private void cache(String stream, long before, AggregateState<S> known, long epoch) {
        if (known.version() < 0) {
            return; // an append would expect "empty", which also holds after a write and a deletion
        }
        // Emptiness is not cached, because deleting a stream does not change its version.
        if (uncached != null) {
            states.merge(
                    stream,
                    new CachedState<>(known.at(known.version(), known.checkpoint()), epoch),
                    this::newer);
        }
        if (snapshots != null && !known.isEmpty()) {
            snapshots.store(
                    stream,
                    before,
                    known.version(),
                    /* isMutable= */ uncached == null || known.image().isSpent(),
                    () -> rebuild(stream, start(stream), /* version= */ -1, known.version()));
        }
    }

    /**
     * A call during which the client reconnected may have mixed two histories, so it keeps the old
     * anchor.
     */
    private CachedState<S> newer(CachedState<S> old, CachedState<S> now) {
        AggregateState<S> known = now.known();
        if (old.known().version() > known.version()) {
            return old;
        }
        return now.epoch() == dispatcher.connectionEpoch()
                ? now
                : new CachedState<>(
                        known.at(known.version(), old.known().checkpoint()), now.epoch());
    }

    /**
     * Rebuilds the state for a snapshot from the store. The cached state may still contain data of
     * erased events, which a snapshot must not bring back.
     */
    private AggregateState<S> rebuild(
            String stream, AggregateState<S> from, long version, long lastVersion) {
        AggregateState<S> rebuilt = replay(stream).catchUp(from, version, lastVersion);
        mutations.requireInitialIntact();
        return rebuilt;
    }
}
