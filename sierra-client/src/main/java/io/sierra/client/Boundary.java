package io.sierra.client;

import io.sierra.client.CommandHandler.Outcome;
import io.sierra.client.internal.aggregate.AggregateState;
import io.sierra.client.internal.aggregate.InitialStateMutationGuard;
import io.sierra.client.internal.connection.RetryingCommandSender;
import io.sierra.client.internal.request.AppendRequest;
import io.sierra.client.internal.request.EventLookup;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.version.ExpectedVersion;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A consistency boundary across several streams: executes a command against their combined state,
 * and stores the resulting events only if none of the streams has changed since it was read. The
 * stream ids must share a tag (the text in braces), which keeps them in one partition. Created by
 * {@link TypedEvents#within}. Thread-safe.
 */
public final class Boundary<E> {
    private final TypedEvents<E> events;
    private final RetryingCommandSender dispatcher;
    private final EventLookup lookup;
    private final String tag;
    private final PartitionKey key;
    private final boolean allowsErased;

    Boundary(
            TypedEvents<E> events,
            RetryingCommandSender dispatcher,
            String tag,
            boolean allowsErased) {
        this.events = events;
        this.dispatcher = dispatcher;
        this.lookup = new EventLookup(dispatcher);
        this.tag = tag;
        this.key = AppendRequest.keyOf("{" + tag + "}");
        this.allowsErased = allowsErased;
    }

    /** Returns a boundary that builds its states without erased events, instead of failing. */
    public Boundary<E> allowErased() {
        return new Boundary<>(events, dispatcher, tag, /* allowsErased= */ true);
    }

    /** Handles a command without a {@link CommandId} and without metadata. */
    public <C, S> Outcome<S, E> decide(
            Decider<C, S, E> decider, List<String> streams, C command, String writeTo) {
        return decide(decider, streams, command, writeTo, /* id= */ null, Metadata.NONE);
    }

    /**
     * Rebuilds one state from {@code streams}, applying their events in the order of storage, and
     * appends the events that the decider returns. Retries if another writer changes one of the
     * streams meanwhile, up to 10 attempts in total.
     *
     * @param writeTo the stream to append to, which need not be among {@code streams}
     * @param id makes the call idempotent; null if the caller never retries the command. A retry
     *     returns the state, events and version of the first call
     * @throws IdConflictException if the id was already used for a different command
     * @throws IllegalArgumentException if a stream does not have the tag of this boundary
     * @throws ConflictException if every attempt conflicted with another writer
     * @throws ExpiredEventsException if events of one of the streams have expired
     * @throws ErasedEventException if an event is erased, except with {@link #allowErased}
     * @throws RuntimeException whatever the decider throws; nothing is stored
     */
    public <C, S> Outcome<S, E> decide(
            Decider<C, S, E> decider,
            List<String> streams,
            C command,
            String writeTo,
            @Nullable CommandId id,
            Metadata metadata) {
        streams.forEach(this::requireTag);
        requireTag(writeTo);
        CommandInvocation<C> call = new CommandInvocation<>(writeTo, command, id, metadata);
        InitialStateMutationGuard<S> mutations = new InitialStateMutationGuard<>(decider.initial());
        DecisionRetries retries =
                new DecisionRetries(dispatcher, events.turns(), /* retryNanos= */ 0);
        return retries.run(reads -> attempt(decider, streams, call, mutations, retries, reads));
    }

    private <C, S> Outcome<S, E> attempt(
            Decider<C, S, E> decider,
            List<String> streams,
            CommandInvocation<C> call,
            InitialStateMutationGuard<S> mutations,
            DecisionRetries retries,
            ReadSet reads) {
        String writeTo = call.stream;
        if (streams.contains(writeTo)) {
            retries.awaitFirstTurn(writeTo);
        }
        Outcome<S, E> earlier = findEarlierOutcome(decider, streams, call);
        if (earlier != null) {
            return earlier;
        }
        CombinedState<S, E> view = load(decider, streams, reads, Long.MAX_VALUE);
        AggregateState<S> known = new AggregateState<>(view.state(), -1);
        Supplier<AggregateState<S>> intact =
                () ->
                        known.isIntact() && known.image().claim()
                                ? known
                                : new AggregateState<>(replay(decider, view.events()), -1);
        Decision<S, E> decision =
                Decision.of(decider, mutations, events.types(), known, call.command, intact);
        mutations.requireInitialIntact();
        if (!decision.events().isEmpty()) {
            return append(decider, streams, call, view, decision, retries);
        }
        retries.requireCurrent(reads);
        long version = lookup.lastVersion(writeTo);
        earlier = findEarlierOutcome(decider, streams, call);
        if (earlier != null) {
            return earlier;
        }
        if (decision.rejection() != null) {
            throw decision.rejection();
        }
        return new Outcome<>(
                intact.get().state(),
                PositionedEventList.none(events, writeTo, version, view.events()),
                version,
                /* repeated= */ false);
    }

    /**
     * Rebuilds the answer to an earlier call with the same id, or returns null if there is none.
     */
    private <C, S> @Nullable Outcome<S, E> findEarlierOutcome(
            Decider<C, S, E> decider, List<String> streams, CommandInvocation<C> call) {
        CommandInvocation.Earlier<E> earlier = call.findEarlier(events, lookup);
        if (earlier == null) {
            return null;
        }
        InitialStateMutationGuard<S> mutations = new InitialStateMutationGuard<>(decider.initial());
        ReadSet reads = new ReadSet(dispatcher, ReadSet.latest(dispatcher, streams));
        CombinedState<S, E> before = load(decider, streams, reads, earlier.firstSequence());
        call.requireRepeats(
                earlier,
                decider,
                events.types(),
                () -> new AggregateState<>(replay(decider, before.events()), -1));
        S state = before.state();
        for (E event : earlier.events()) {
            state = decider.evolve(state, event);
        }
        mutations.requireInitialIntact();
        Appended appended = earlier.appended();
        return new Outcome<>(
                state,
                PositionedEventList.of(earlier.events(), appended),
                appended.lastVersion(),
                /* repeated= */ true);
    }

    /** A state, and what it was built from. */
    private record CombinedState<S, E>(S state, ReadSet reads, List<Recorded<E>> events) {
        /** Returns the sequence of the last event, or -1 if there is none. */
        long lastSequence() {
            return events.isEmpty() ? -1 : events.get(events.size() - 1).sequence();
        }
    }

    private void requireTag(String stream) {
        if (!AppendRequest.keyOf(stream).equals(key)) {
            throw new IllegalArgumentException(
                    "stream %s does not have the tag {%s}: every stream of this boundary must contain that tag in its id"
                            .formatted(stream, tag));
        }
    }

    /** Builds the state from the events before {@code endSequence}. */
    private <S> CombinedState<S, E> load(
            Decider<?, S, E> decider, List<String> streams, ReadSet reads, long endSequence) {
        List<Recorded<E>> all = new ArrayList<>();
        for (String stream : new LinkedHashSet<>(streams)) {
            all.addAll(reads.read(events, stream, ReadSet.OnExpired.FAIL, allowsErased));
        }
        all.removeIf(event -> event.sequence() >= endSequence);
        all.sort(Comparator.comparingLong(Recorded::sequence));
        return new CombinedState<>(replay(decider, all), reads, all);
    }

    private <S> S replay(Decider<?, S, E> decider, List<Recorded<E>> all) {
        InitialStateMutationGuard<S> mutations = new InitialStateMutationGuard<>(decider.initial());
        S state = decider.initial();
        for (Recorded<E> event : all) {
            state = mutations.evolve(decider::evolve, state, event.event());
        }
        mutations.requireInitialIntact();
        return state;
    }

    /** Stores the events. Another call with the same id may have done so since the lookup. */
    private <C, S> Outcome<S, E> append(
            Decider<C, S, E> decider,
            List<String> streams,
            CommandInvocation<C> call,
            CombinedState<S, E> view,
            Decision<S, E> decision,
            DecisionRetries retries) {
        List<E> produced = decision.events();
        Transaction<E> transaction =
                decision.addTo(events.transaction(call.id), call, ExpectedVersion.any());
        Appended appended;
        try {
            appended = retries.commit(view.reads(), transaction).orElseThrow();
        } catch (IdConflictException e) {
            Outcome<S, E> earlier = findEarlierOutcome(decider, streams, call);
            if (earlier == null) {
                throw e;
            }
            return earlier;
        }
        long version = appended.lastVersion();
        Long before = view.reads().versions().get(call.stream);
        if (call.id == null
                || (appended.lastSequence() > view.lastSequence()
                        && (before == null || version == before + produced.size()))) {
            return new Outcome<>(
                    decision.next().state(),
                    PositionedEventList.of(produced, appended),
                    version,
                    /* repeated= */ false);
        }
        var unused = dispatcher.await(lookup.whenVisible(appended));
        Outcome<S, E> earlier = findEarlierOutcome(decider, streams, call);
        if (earlier != null) {
            return earlier;
        }
        ReadSet reads = new ReadSet(dispatcher, view.reads().versions());
        S state = load(decider, streams, reads, Long.MAX_VALUE).state(); // the events have expired
        return new Outcome<>(
                state,
                PositionedEventList.none(events, call.stream, version),
                version,
                /* repeated= */ true);
    }
}
