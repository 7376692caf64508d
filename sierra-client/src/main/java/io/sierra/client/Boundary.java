package io.sierra.client;

import io.sierra.client.CommandHandler.Outcome;
import io.sierra.client.internal.aggregate.AggregateState;
import io.sierra.client.internal.aggregate.ConflictRetryQueue;
import io.sierra.client.internal.aggregate.InitialStateMutationGuard;
import io.sierra.client.internal.aggregate.StreamReplayer;
import io.sierra.client.internal.connection.RetryingCommandSender;
import io.sierra.client.internal.request.AppendRequest;
import io.sierra.client.internal.request.EventLookup;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.version.ExpectedVersion;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A consistency boundary across several streams: executes a command against their combined state,
 * and stores the resulting events only if none of the streams has changed since it was read. The
 * stream ids must share a tag (the text in braces), which keeps them in one partition. Created by
 * {@link TypedEvents#within}. Thread-safe.
 */
public final class Boundary<E> {
    private static final int ATTEMPTS = 10;

    private final TypedEvents<E> events;
    private final RetryingCommandSender dispatcher;
    private final EventLookup lookup;
    private final String tag;
    private final PartitionKey key;

    Boundary(TypedEvents<E> events, RetryingCommandSender dispatcher, String tag) {
        this.events = events;
        this.dispatcher = dispatcher;
        this.lookup = new EventLookup(dispatcher);
        this.tag = tag;
        this.key = AppendRequest.keyOf("{" + tag + "}");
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
        try (ConflictRetryQueue.Participant turns = events.turns().participant()) {
            if (streams.contains(writeTo)) {
                var unused = turns.awaitTurnIfContended(writeTo);
            }
            return execute(decider, streams, call, turns);
        }
    }

    private <C, S> Outcome<S, E> execute(
            Decider<C, S, E> decider,
            List<String> streams,
            CommandInvocation<C> call,
            ConflictRetryQueue.Participant turns) {
        String writeTo = call.stream;
        InitialStateMutationGuard<S> mutations = new InitialStateMutationGuard<>(decider.initial());
        Map<String, Long> wanted = Map.of(); // versions that the next read must reach
        for (int attempt = 1; ; attempt++) {
            Outcome<S, E> earlier = findEarlierOutcome(decider, streams, call);
            if (earlier != null) {
                return earlier;
            }
            CombinedState<S, E> view = load(decider, streams, wanted, Long.MAX_VALUE);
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
                try {
                    return append(decider, streams, call, view, decision);
                } catch (ConflictException e) {
                    if (attempt >= ATTEMPTS) {
                        throw e;
                    }
                }
                turns.awaitTurn(firstChanged(streams, view).orElse(writeTo));
                wanted = latest(streams);
                continue;
            }
            turns.pass(); // a command without events causes no conflict
            wanted = latest(streams);
            if (wanted.equals(view.versions())) {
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
        }
    }

    /** Returns a stream that has changed. Sorting makes competing commands choose the same one. */
    private Optional<String> firstChanged(List<String> streams, CombinedState<?, E> view) {
        return latest(streams).entrySet().stream()
                .filter(last -> !last.getValue().equals(view.versions().get(last.getKey())))
                .map(Map.Entry::getKey)
                .min(Comparator.naturalOrder());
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
        CombinedState<S, E> before =
                load(decider, streams, latest(streams), earlier.firstSequence());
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

    /**
     * A state, and what it was built from.
     *
     * @param versions the last version of each stream; -1 if empty
     */
    private record CombinedState<S, E>(
            S state, Map<String, Long> versions, List<Recorded<E>> events) {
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
            Decider<?, S, E> decider,
            List<String> streams,
            Map<String, Long> wanted,
            long endSequence) {
        Map<String, Long> versions = new LinkedHashMap<>();
        List<Recorded<E>> all = new ArrayList<>();
        for (String stream : new LinkedHashSet<>(streams)) {
            versions.put(stream, read(stream, wanted.getOrDefault(stream, -1L), all));
        }
        all.removeIf(event -> event.sequence() >= endSequence);
        all.sort(Comparator.comparingLong(Recorded::sequence));
        return new CombinedState<>(replay(decider, all), versions, all);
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

    /**
     * Adds the events of the stream's current generation to {@code all}, waiting until the node has
     * caught up with {@code version}. Returns the stream's last version, or -1.
     */
    private long read(String stream, long version, List<Recorded<E>> all) {
        // The replayed state is the size of the list, so a restarted read drops its earlier events.
        Integer before = all.size();
        BiFunction<Integer, Recorded<E>, Integer> add =
                (count, event) -> {
                    all.subList(count, all.size()).clear();
                    all.add(event);
                    return count + 1;
                };
        AggregateState<Integer> read =
                new StreamReplayer<Integer, E>(
                                from -> events.read(stream).current().from(from).cursor(),
                                dispatcher,
                                stream,
                                () -> before,
                                add,
                                unused -> null)
                        .catchUp(new AggregateState<>(before, -1), version);
        all.subList(read.state(), all.size()).clear();
        return read.version();
    }

    private Map<String, Long> latest(List<String> streams) {
        Map<String, Long> versions = new LinkedHashMap<>();
        streams.forEach(stream -> versions.put(stream, lookup.lastVersion(stream)));
        return versions;
    }

    /** Stores the events. Another call with the same id may have done so since the lookup. */
    private <C, S> Outcome<S, E> append(
            Decider<C, S, E> decider,
            List<String> streams,
            CommandInvocation<C> call,
            CombinedState<S, E> view,
            Decision<S, E> decision) {
        List<E> produced = decision.events();
        Appended appended;
        try {
            appended = store(call, view, decision);
        } catch (IdConflictException e) {
            Outcome<S, E> earlier = findEarlierOutcome(decider, streams, call);
            if (earlier == null) {
                throw e;
            }
            return earlier;
        }
        long version = appended.lastVersion();
        Long before = view.versions().get(call.stream);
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
        S state =
                load(decider, streams, view.versions(), Long.MAX_VALUE)
                        .state(); // the events have expired
        return new Outcome<>(
                state,
                PositionedEventList.none(events, call.stream, version),
                version,
                /* repeated= */ true);
    }

    private Appended store(
            CommandInvocation<?> call, CombinedState<?, E> view, Decision<?, E> decision) {
        Transaction<E> transaction = events.transaction(call.id);
        ExpectedVersion expected = ExpectedVersion.any();
        for (Map.Entry<String, Long> read : view.versions().entrySet()) {
            ExpectedVersion same =
                    read.getValue() < 0
                            ? ExpectedVersion.empty()
                            : ExpectedVersion.at(read.getValue());
            if (read.getKey().equals(call.stream)) {
                expected = same;
            } else {
                transaction.check(read.getKey(), same);
            }
        }
        return decision.addTo(transaction, call, expected).commit();
    }
}
