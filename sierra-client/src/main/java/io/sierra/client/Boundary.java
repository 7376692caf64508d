package io.sierra.client;

import io.sierra.client.CommandHandler.Outcome;
import io.sierra.client.internal.aggregate.StreamReplayer;
import io.sierra.client.internal.aggregate.VersionedState;
import io.sierra.client.internal.connection.RetryingDispatcher;
import io.sierra.client.internal.request.AppendRequest;
import io.sierra.client.internal.request.EventIds;
import io.sierra.client.internal.request.EventLookup;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.version.ExpectedVersion;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * A consistency boundary: makes decisions that depend on several streams with the same tag. The
 * resulting events are stored only if none of the streams has changed since it was read. Created by
 * {@link TypedEvents#within}. Thread-safe.
 */
public final class Boundary<E> {
    private static final int ATTEMPTS = 10;

    private final TypedEvents<E> events;
    private final RetryingDispatcher dispatcher;
    private final String tag;
    private final PartitionKey key;

    Boundary(TypedEvents<E> events, RetryingDispatcher dispatcher, String tag) {
        this.events = events;
        this.dispatcher = dispatcher;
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
     * @param id makes the call idempotent; null if the caller never retries the command
     * @throws IllegalArgumentException if a stream does not have the tag of this boundary
     * @throws ConflictException if every attempt conflicted with another writer
     * @throws ExpiredEventsException if events of one of the streams have expired
     * @throws RuntimeException whatever the decider throws to reject the command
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
        EventLookup lookup = new EventLookup(dispatcher);
        Map<String, Long> wanted = Map.of(); // versions that the next read must reach
        for (int attempt = 1; ; attempt++) {
            CombinedState<S> view = load(decider, streams, wanted);
            List<E> produced = List.of();
            RuntimeException rejection = null;
            try {
                produced = decider.decide(view.state(), command);
            } catch (RuntimeException e) {
                rejection = e;
            }
            if (!produced.isEmpty()) {
                try {
                    return store(decider, view, produced, writeTo, id, metadata);
                } catch (ConflictException e) {
                    if (attempt == ATTEMPTS) {
                        throw e;
                    }
                }
            }
            wanted = latest(lookup, streams);
            if (produced.isEmpty() && wanted.equals(view.versions())) {
                boolean isRepeated =
                        id != null
                                && lookup.find(EventIds.derive(id.id(), writeTo, key.hash(), 0))
                                        .isPresent();
                if (rejection != null && !isRepeated) {
                    throw rejection;
                }
                return new Outcome<>(
                        view.state(), List.of(), lookup.lastVersion(writeTo), isRepeated);
            }
        }
    }

    /** A state, and the last version of each stream that it was built from (-1 if empty). */
    private record CombinedState<S>(S state, Map<String, Long> versions) {}

    private void requireTag(String stream) {
        if (!AppendRequest.keyOf(stream).equals(key)) {
            throw new IllegalArgumentException(
                    "stream %s does not have the tag {%s}: every stream of this boundary must contain that tag in its id"
                            .formatted(stream, tag));
        }
    }

    private <S> CombinedState<S> load(
            Decider<?, S, E> decider, List<String> streams, Map<String, Long> wanted) {
        Map<String, Long> versions = new LinkedHashMap<>();
        List<Recorded<E>> all = new ArrayList<>();
        for (String stream : streams) {
            versions.put(stream, read(stream, wanted.getOrDefault(stream, -1L), all));
        }
        all.sort(Comparator.comparingLong(Recorded::sequence));
        S state = decider.initial();
        for (Recorded<E> event : all) {
            state = decider.evolve(state, event.event());
        }
        return new CombinedState<>(state, versions);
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
        VersionedState<Integer> read =
                new StreamReplayer<Integer, E>(
                                from -> events.read(stream).from(from).cursor(),
                                dispatcher,
                                stream,
                                () -> before,
                                add,
                                unused -> null)
                        .catchUp(new VersionedState<>(before, -1), version);
        all.subList(read.state(), all.size()).clear();
        return read.version();
    }

    private static Map<String, Long> latest(EventLookup lookup, List<String> streams) {
        Map<String, Long> versions = new LinkedHashMap<>();
        streams.forEach(stream -> versions.put(stream, lookup.lastVersion(stream)));
        return versions;
    }

    private <S> Outcome<S, E> store(
            Decider<?, S, E> decider,
            CombinedState<S> view,
            List<E> produced,
            String writeTo,
            @Nullable CommandId id,
            Metadata metadata) {
        Transaction<E> transaction = events.transaction(id);
        ExpectedVersion expected = ExpectedVersion.any();
        for (Map.Entry<String, Long> read : view.versions().entrySet()) {
            ExpectedVersion same =
                    read.getValue() < 0
                            ? ExpectedVersion.empty()
                            : ExpectedVersion.at(read.getValue());
            if (read.getKey().equals(writeTo)) {
                expected = same;
            } else {
                transaction.check(read.getKey(), same);
            }
        }
        Appended appended = transaction.append(writeTo, expected, produced, metadata).commit();
        S state = view.state();
        for (E event : produced) {
            state = decider.evolve(state, event);
        }
        Long before = view.versions().get(writeTo);
        boolean isRepeated = before != null && appended.lastVersion() != before + produced.size();
        return new Outcome<>(state, produced, appended.lastVersion(), isRepeated);
    }
}
