package io.sierra.client;

import io.sierra.client.internal.connection.RetryingCommandSender;
import io.sierra.client.internal.request.AppendRequest;
import io.sierra.client.internal.request.EventLookup;
import io.sierra.client.resp.StoredEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * An atomic append to one or more streams. The streams must share a tag, as <code>order-{17}</code>
 * and <code>order-{17}:payment</code> do. Nothing is sent before {@link #commit}. Created by {@link
 * TypedEvents#transaction()}. Not thread-safe.
 */
public final class Transaction<E> {
    private final RetryingCommandSender dispatcher;
    private final EventTypes<E> types;
    private final @Nullable CommandId command;
    private final UnaryOperator<Metadata> metadataEnricher;

    /** True if the caller chose the event ids, so an earlier call may have stored the events. */
    private boolean mayBeRetry;

    private @Nullable AppendRequest append;
    private @Nullable PartitionKey key;
    private String firstStream = "";

    Transaction(
            RetryingCommandSender dispatcher,
            EventTypes<E> types,
            @Nullable CommandId command,
            UnaryOperator<Metadata> metadataEnricher) {
        this.dispatcher = dispatcher;
        this.types = types;
        this.command = command;
        this.metadataEnricher = metadataEnricher;
        this.mayBeRetry = command != null;
    }

    /** Adds an event without metadata to the transaction. */
    public Transaction<E> append(String stream, ExpectedVersion expected, E event) {
        return append(stream, expected, List.of(event), Metadata.NONE);
    }

    /**
     * Adds events to the transaction. {@code expected} applies to the stream before the first
     * event.
     *
     * @throws IllegalArgumentException if the stream shares no tag with the other streams
     */
    public Transaction<E> append(
            String stream, ExpectedVersion expected, List<? extends E> events, Metadata metadata) {
        AppendRequest request = appendTo(stream);
        Metadata completed = metadataEnricher.apply(metadata);
        ExpectedVersion next = expected;
        for (E event : events) {
            request.add(
                    stream,
                    types.nameOf(event),
                    next,
                    types.payloadOf(event),
                    types.metadataOf(event, completed).toBytes());
            next = successorOf(next);
        }
        return this;
    }

    private static ExpectedVersion successorOf(ExpectedVersion expected) {
        if (expected instanceof ExpectedVersion.Exactly exactly) {
            return ExpectedVersion.at(exactly.streamVersion() + 1);
        }
        return expected instanceof ExpectedVersion.Empty
                ? ExpectedVersion.at(0)
                : ExpectedVersion.any();
    }

    /**
     * Adds an event with a given id and timestamp, for example one from another framework or store.
     * The server deduplicates events by id.
     *
     * @param time between the years 1970 and 2262; truncated to milliseconds
     */
    public Transaction<E> append(
            String stream,
            ExpectedVersion expected,
            E event,
            Metadata metadata,
            UUID id,
            Instant time) {
        byte[] completed = types.metadataOf(event, metadataEnricher.apply(metadata)).toBytes();
        appendTo(stream)
                .add(
                        new AppendRequest.Write(
                                stream,
                                id,
                                time,
                                types.nameOf(event),
                                expected,
                                types.payloadOf(event),
                                completed));
        mayBeRetry = true;
        return this;
    }

    /**
     * Adds a precondition on a stream that need not be written: nothing is stored unless the stream
     * has the expected version.
     *
     * @throws IllegalArgumentException if the stream shares no tag with the other streams
     */
    public Transaction<E> check(String stream, ExpectedVersion expected) {
        if (expected instanceof ExpectedVersion.Any) {
            throw new IllegalArgumentException(
                    "a condition on stream "
                            + stream
                            + " needs a version: an expected version of 'any' checks nothing");
        }
        appendTo(stream).check(stream, expected);
        return this;
    }

    /** Adds a deadline without metadata that is due {@code delay} after the commit. */
    public Transaction<E> later(String stream, Duration delay, E event) {
        return later(stream, Later.in(delay, event), Metadata.NONE);
    }

    /**
     * Adds a deadline, which replaces the stream's earlier deadline. The server appends the
     * deadline's event when it is due, unless the stream gets an event after this transaction.
     *
     * @param metadata the metadata of the deadline's event
     * @throws IllegalArgumentException if no event was added before this call, or the stream shares
     *     no tag with the other streams
     */
    public Transaction<E> later(String stream, Later<? extends E> deadline, Metadata metadata) {
        requireEventBefore("later");
        setDeadline(stream, deadline, metadata);
        return this;
    }

    /** Like {@link #later}, for a decision, which may consist of deadlines alone. */
    void setDeadline(String stream, Later<? extends E> deadline, Metadata metadata) {
        E event = deadline.event();
        appendTo(stream)
                .later(
                        stream,
                        deadline.time(),
                        types.nameOf(event),
                        types.payloadOf(event),
                        types.metadataOf(event, metadataEnricher.apply(metadata)).toBytes());
    }

    /**
     * Cancels the deadline of a stream, if it has one. To fail if the deadline has already fired,
     * also {@link #check} the stream's version.
     *
     * @throws IllegalArgumentException if no event was added before this call, or the stream shares
     *     no tag with the other streams
     */
    public Transaction<E> cancelLater(String stream) {
        requireEventBefore("cancelLater");
        appendTo(stream).cancelLater(stream);
        return this;
    }

    private void requireEventBefore(String method) {
        if (append == null || append.writes().isEmpty()) {
            throw new IllegalArgumentException(
                    "a deadline is stored with an event: call append before " + method);
        }
    }

    /** Adds an event that is not one of the application's types. */
    void appendRaw(String stream, RawEvent event) {
        byte[] metadata = metadataEnricher.apply(Metadata.NONE).toBytes();
        appendTo(stream)
                .add(stream, event.name(), ExpectedVersion.any(), event.payload(), metadata);
    }

    /** Returns the number of events for each stream that gets some. */
    Map<String, Long> eventCounts() {
        Map<String, Long> counts = new LinkedHashMap<>();
        if (append != null) {
            append.writes().forEach(write -> counts.merge(write.stream(), 1L, Long::sum));
        }
        return counts;
    }

    /** Returns true if the transaction has neither events nor deadlines. */
    boolean isEmpty() {
        return append == null || (append.writes().isEmpty() && append.deadlineStreams().isEmpty());
    }

    /** Returns true if the transaction appends to a stream, or changes its deadline. */
    boolean changes(String stream) {
        return eventCounts().containsKey(stream)
                || (append != null && append.deadlineStreams().contains(stream));
    }

    /**
     * Commits unless a stream has changed or was deleted since a decision read it.
     *
     * @return the position of the last event; empty if there are only deadlines
     */
    Optional<Appended> commitIfUnchanged(ReadSet reads) {
        reads.versions().forEach((stream, version) -> appendTo(stream).expect(stream, version));
        Set<String> existing = reads.existing();
        if (reads.versions().size() == 1
                && existing.size() == 1
                && existing.equals(eventCounts().keySet())) {
            return Optional.of(commitIfExists(() -> {}));
        }
        existing.forEach(stream -> check(stream, ExpectedVersion.exists()));
        if (append != null && append.writes().isEmpty()) {
            var unused = store(append);
            return Optional.empty();
        }
        return Optional.of(commit());
    }

    /**
     * Commits the events of a single stream on the condition that the stream still has events.
     * Without the permission for {@code EMAPPEND}, omits the condition and calls {@code onDenied}.
     */
    Appended commitIfExists(Runnable onDenied) {
        AppendRequest request = requireEvents();
        try {
            request.setIfExists(true);
            return commit();
        } catch (RefusedException e) {
            if (!e.code().equals("NOPERM")) {
                throw e;
            }
            request.setIfExists(false);
            Appended appended = commit();
            onDenied.run();
            return appended;
        }
    }

    /** Returns the append request. The first call sets the partition key for all streams. */
    AppendRequest appendTo(String stream) {
        StreamId id = StreamId.of(stream);
        PartitionKey ofStream = PartitionKeyRule.TAG.keyOf(id);
        AppendRequest current = append;
        if (current == null) {
            current =
                    new AppendRequest(
                            ofStream, !ofStream.equals(id.defaultPartitionKey()), command);
            append = current;
            key = ofStream;
            firstStream = stream;
        } else if (!ofStream.equals(key)) {
            throw new IllegalArgumentException(
                    "streams %s and %s must share a tag to be in one transaction, like {a} and {a}:b"
                            .formatted(firstStream, stream));
        }
        return current;
    }

    /**
     * Stores the events atomically, and returns the position of the last event.
     *
     * @throws ConflictException if a stream does not have the expected version
     */
    public Appended commit() {
        AppendRequest request = requireEvents();
        return request.last(store(request));
    }

    /** Like {@link #commit}, but returns the position of the last event of each stream. */
    public Map<String, Appended> commitByStream() {
        AppendRequest request = requireEvents();
        return request.byStream(store(request));
    }

    private AppendRequest.Result store(AppendRequest request) {
        try {
            return dispatcher.call(request.toCall());
        } catch (IdConflictException e) {
            return new EventLookup(dispatcher)
                    .originalResultOf(request, this::isSameAfterUpcast, e);
        } catch (ConflictException e) {
            AppendRequest renumbered = request.renumbered(e);
            if (renumbered == null) {
                throw e;
            }
            return store(renumbered);
        }
    }

    /** Like {@link #commit}, but does not wait for the reply. */
    public CompletableFuture<Appended> commitAsync() {
        return storeAsync(requireEvents());
    }

    private CompletableFuture<Appended> storeAsync(AppendRequest request) {
        CompletableFuture<Appended> answer = dispatcher.startAsync(request.toCall(), request::last);
        return mayBeRetry || request.writes().size() > 1
                ? answer.exceptionallyCompose(failure -> recover(failure, request))
                : answer;
    }

    private CompletableFuture<Appended> recover(Throwable failure, AppendRequest request) {
        if (mayBeRetry && failure instanceof IdConflictException conflict) {
            return CompletableFuture.supplyAsync(() ->
                    request.last(
                            new EventLookup(dispatcher)
                                    .originalResultOf(request, this::isSameAfterUpcast, conflict)));
        }
        AppendRequest renumbered =
                failure instanceof ConflictException conflict ? request.renumbered(conflict) : null;
        return renumbered == null
                ? CompletableFuture.failedFuture(failure)
                : storeAsync(renumbered);
    }

    private AppendRequest requireEvents() {
        if (append == null || append.writes().isEmpty()) {
            throw new IllegalArgumentException("the transaction has no events to append");
        }
        return append;
    }

    /** Returns true if a stored event equals {@code write} once it is upcast and re-encoded. */
    private boolean isSameAfterUpcast(StoredEvent stored, AppendRequest.Write write) {
        try {
            E event = types.read(stored).event();
            return types.nameOf(event).equals(write.name())
                    && Arrays.equals(types.payloadOf(event), write.payload());
        } catch (UnreadableEventException e) {
            return false;
        }
    }
}
