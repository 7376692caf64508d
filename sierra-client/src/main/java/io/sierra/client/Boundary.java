package io.sierra.client;

import io.sierra.client.CommandHandler.Outcome;
import io.sierra.client.internal.aggregate.Known;
import io.sierra.client.internal.aggregate.Replay;
import io.sierra.client.internal.connection.Calls;
import io.sierra.client.internal.request.Append;
import io.sierra.client.internal.request.EventIds;
import io.sierra.client.internal.request.Lookup;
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
 * Decisions that rest on several streams with one tag, and write to one of them or to another. The
 * server stores the events only if none of the streams has changed since they were read.
 * Thread-safe.
 */
public final class Boundary<E> {
    private static final int ATTEMPTS = 10;

    private final TypedEvents<E> events;
    private final Calls calls;
    private final String tag;
    private final PartitionKey key;

    Boundary(TypedEvents<E> events, Calls calls, String tag) {
        this.events = events;
        this.calls = calls;
        this.tag = tag;
        this.key = Append.keyOf("{" + tag + "}");
    }

    /** Decides on a command that is never repeated. */
    public <C, S> Outcome<S, E> decide(
            Decider<C, S, E> decider, List<String> streams, C command, String writeTo) {
        return decide(decider, streams, command, writeTo, /* id= */ null, Metadata.NONE);
    }

    /**
     * Applies the events of these streams in the order in which they were stored, decides, and
     * stores what the command causes. Begins anew if one of the streams changes meanwhile.
     *
     * @param writeTo stream that gets the events; need not be among the others
     * @param id makes that a repeated command is carried out once
     * @throws IllegalArgumentException if a stream does not have the tag
     * @throws ConflictException if others were faster at every attempt
     * @throws ExpiredEventsException if events of one of the streams have expired
     * @throws RuntimeException from the rules, if they refuse the command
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
        Lookup lookup = new Lookup(calls);
        Map<String, Long> wanted = Map.of(); // versions that others are known to have reached
        for (int attempt = 1; ; attempt++) {
            View<S> view = view(decider, streams, wanted);
            List<E> made = List.of();
            RuntimeException refusal = null;
            try {
                made = decider.decide(view.state(), command);
            } catch (RuntimeException e) {
                refusal = e;
            }
            if (!made.isEmpty()) {
                try {
                    return store(decider, view, made, writeTo, id, metadata);
                } catch (ConflictException e) {
                    if (attempt == ATTEMPTS) {
                        throw e;
                    }
                }
            }
            wanted = latest(lookup, streams);
            if (made.isEmpty() && wanted.equals(view.versions())) {
                boolean isRepeated =
                        id != null
                                && lookup.find(EventIds.derive(id, writeTo, key.hash(), 0))
                                        .isPresent();
                if (refusal != null && !isRepeated) {
                    throw refusal;
                }
                return new Outcome<>(
                        view.state(), List.of(), lookup.lastVersion(writeTo), isRepeated);
            }
        }
    }

    /**
     * A state, and what it rests on.
     *
     * @param versions of the last events, by stream; -1 if a stream is empty
     */
    private record View<S>(S state, Map<String, Long> versions) {}

    private void requireTag(String stream) {
        if (!Append.keyOf(stream).equals(key)) {
            throw new IllegalArgumentException(
                    "stream %s does not have the tag {%s}".formatted(stream, tag));
        }
    }

    private <S> View<S> view(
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
        return new View<>(state, versions);
    }

    /**
     * Adds the events of a stream's present life, up to this version at least: a node may lag for a
     * moment.
     *
     * @return the last version that the stream was given, or -1
     */
    private long read(String stream, long version, List<Recorded<E>> all) {
        // The state is a number of events, so that a read that begins again drops the later ones.
        Integer before = all.size();
        BiFunction<Integer, Recorded<E>, Integer> add =
                (count, event) -> {
                    all.subList(count, all.size()).clear();
                    all.add(event);
                    return count + 1;
                };
        Known<Integer> read =
                new Replay<Integer, E>(
                                from -> events.read(stream).from(from).pages(),
                                calls,
                                stream,
                                () -> before,
                                add,
                                unused -> null)
                        .readOn(new Known<>(before, -1), version);
        all.subList(read.state(), all.size()).clear();
        return read.version();
    }

    private static Map<String, Long> latest(Lookup lookup, List<String> streams) {
        Map<String, Long> versions = new LinkedHashMap<>();
        streams.forEach(stream -> versions.put(stream, lookup.lastVersion(stream)));
        return versions;
    }

    private <S> Outcome<S, E> store(
            Decider<?, S, E> decider,
            View<S> view,
            List<E> made,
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
        Appended appended = transaction.append(writeTo, expected, made, metadata).commit();
        S state = view.state();
        for (E event : made) {
            state = decider.evolve(state, event);
        }
        Long before = view.versions().get(writeTo);
        boolean isRepeated = before != null && appended.lastVersion() != before + made.size();
        return new Outcome<>(state, made, appended.lastVersion(), isRepeated);
    }
}
