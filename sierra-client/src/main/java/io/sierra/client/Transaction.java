package io.sierra.client;

import io.sierra.client.internal.connection.Calls;
import io.sierra.client.internal.request.Append;
import io.sierra.client.internal.request.Lookup;
import io.sierra.client.resp.StoredEvent;
import io.sierra.protocol.id.KeyRule;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * An atomic append to one or more streams. The streams must share a tag, as <code>{order-17}</code>
 * and <code>{order-17}:payment</code> do. Nothing is sent before {@link #commit}. Created by {@link
 * TypedEvents#transaction()}. Not thread-safe.
 */
public final class Transaction<E> {
    private final Calls calls;
    private final EventTypes<E> types;
    private final @Nullable CommandId command;
    private final UnaryOperator<Metadata> completion;

    /** True if the caller chose the event ids, so an earlier call may have stored the events. */
    private boolean mayBeRepeated;

    private @Nullable Append append;
    private @Nullable PartitionKey key;
    private String firstStream = "";

    Transaction(
            Calls calls,
            EventTypes<E> types,
            @Nullable CommandId command,
            UnaryOperator<Metadata> completion) {
        this.calls = calls;
        this.types = types;
        this.command = command;
        this.completion = completion;
        this.mayBeRepeated = command != null;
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
        Append request = appendTo(stream);
        Metadata completed = completion.apply(metadata);
        ExpectedVersion next = expected;
        for (E event : events) {
            request.add(
                    stream,
                    types.nameOf(event),
                    next,
                    types.payloadOf(event),
                    types.metadataOf(event, completed).toBytes());
            next = behind(next);
        }
        return this;
    }

    private static ExpectedVersion behind(ExpectedVersion expected) {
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
        byte[] completed = types.metadataOf(event, completion.apply(metadata)).toBytes();
        appendTo(stream)
                .add(
                        new Append.Write(
                                stream,
                                id,
                                time,
                                types.nameOf(event),
                                expected,
                                types.payloadOf(event),
                                completed));
        mayBeRepeated = true;
        return this;
    }

    /**
     * Adds a precondition on a stream that need not be written: nothing is stored unless the stream
     * has the expected version. Requires a server that supports {@code ECHECK}.
     *
     * @throws IllegalArgumentException if the stream shares no tag with the other streams
     */
    public Transaction<E> check(String stream, ExpectedVersion expected) {
        if (expected instanceof ExpectedVersion.Any) {
            throw new IllegalArgumentException(
                    "a condition on stream " + stream + " needs a version");
        }
        appendTo(stream).check(stream, expected);
        return this;
    }

    /** Sets whether the stream must already have events. Event ids are not affected. */
    Transaction<E> ifExists(boolean isNeeded) {
        complete().setIfExists(isNeeded);
        return this;
    }

    /** Returns the request. The first call fixes the partition key that all streams must share. */
    Append appendTo(String stream) {
        StreamId id = StreamId.of(stream);
        PartitionKey ofStream = KeyRule.TAG.keyOf(id);
        Append begun = append;
        if (begun == null) {
            begun = new Append(ofStream, !ofStream.equals(id.defaultPartitionKey()), command);
            append = begun;
            key = ofStream;
            firstStream = stream;
        } else if (!ofStream.equals(key)) {
            throw new IllegalArgumentException(
                    "streams %s and %s must share a tag to be in one transaction, like {a} and {a}:b"
                            .formatted(firstStream, stream));
        }
        return begun;
    }

    /**
     * Stores the events atomically, and returns the position of the last event.
     *
     * @throws ConflictException if a stream does not have the expected version
     */
    public Appended commit() {
        Append complete = complete();
        return complete.last(store(complete));
    }

    /** Like {@link #commit}, but returns the position of the last event of each stream. */
    public Map<String, Appended> commitByStream() {
        Append complete = complete();
        return complete.byStream(store(complete));
    }

    private Append.Answer store(Append complete) {
        try {
            return calls.call(complete.toCall());
        } catch (IdConflictException e) {
            return new Lookup(calls).firstAnswerTo(complete, this::isSameAfterUpcast, e);
        } catch (ConflictException e) {
            Append renumbered = complete.renumbered(e);
            if (renumbered == null) {
                throw e;
            }
            return store(renumbered);
        }
    }

    /** Like {@link #commit}, but does not wait for the reply. */
    public CompletableFuture<Appended> commitAsync() {
        return storeAsync(complete());
    }

    private CompletableFuture<Appended> storeAsync(Append complete) {
        CompletableFuture<Appended> answer = calls.startAsync(complete.toCall(), complete::last);
        return mayBeRepeated || complete.writes().size() > 1
                ? answer.exceptionallyCompose(failure -> after(failure, complete))
                : answer;
    }

    private CompletableFuture<Appended> after(Throwable failure, Append complete) {
        if (mayBeRepeated && failure instanceof IdConflictException conflict) {
            return CompletableFuture.supplyAsync(() ->
                    complete.last(
                            new Lookup(calls)
                                    .firstAnswerTo(complete, this::isSameAfterUpcast, conflict)));
        }
        Append renumbered =
                failure instanceof ConflictException conflict
                        ? complete.renumbered(conflict)
                        : null;
        return renumbered == null
                ? CompletableFuture.failedFuture(failure)
                : storeAsync(renumbered);
    }

    private Append complete() {
        if (append == null || append.writes().isEmpty()) {
            throw new IllegalArgumentException("the transaction has no events to append");
        }
        return append;
    }

    /**
     * Returns true if an event stored by another application release re-encodes to {@code write}.
     */
    private boolean isSameAfterUpcast(StoredEvent stored, Append.Write write) {
        try {
            E event = types.read(stored).event();
            return types.nameOf(event).equals(write.name())
                    && Arrays.equals(types.payloadOf(event), write.payload());
        } catch (UnreadableEventException e) {
            return false;
        }
    }
}
