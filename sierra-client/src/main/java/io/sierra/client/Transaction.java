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
 * Events that are stored together or not at all. Their streams have a common tag, such as <code>
 * {order-17}</code> and <code>{order-17}:payment</code>. One thread at a time.
 */
public final class Transaction<E> {
    private final Calls calls;
    private final EventTypes<E> types;
    private final @Nullable CommandId command;
    private final UnaryOperator<Metadata> completion;

    /** Whether the caller determines ids, so that the events may be stored already. */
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

    /** Adds an event. */
    public Transaction<E> append(String stream, ExpectedVersion expected, E event) {
        return append(stream, expected, List.of(event), Metadata.NONE);
    }

    /**
     * Adds events.
     *
     * @throws IllegalArgumentException if the stream cannot be written together with the others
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
     * Adds an event that has its id and its time already, as one of another framework or store.
     * Events with the same ids are stored once.
     *
     * @param time from 1970 to 2262; kept to the millisecond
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
     * Makes everything depend on a stream that need not be written: nothing is stored if it does
     * not have this version. The server has to be of a version that knows {@code ECHECK}.
     *
     * @throws IllegalArgumentException if the stream has no tag in common with the others
     */
    public Transaction<E> check(String stream, ExpectedVersion expected) {
        if (expected instanceof ExpectedVersion.Any) {
            throw new IllegalArgumentException(
                    "a condition on stream " + stream + " needs a version");
        }
        appendTo(stream).check(stream, expected);
        return this;
    }

    /** See {@link Append#setIfExists}; the events keep their ids. */
    Transaction<E> ifExists(boolean isNeeded) {
        complete().setIfExists(isNeeded);
        return this;
    }

    /** The append, which from now on takes only streams with the tag of this one. */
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

    /** Stores the events; the answer describes the last one. */
    public Appended commit() {
        Append complete = complete();
        return complete.last(store(complete));
    }

    /** Stores the events; the answer describes the last one of each stream. */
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

    /** Stores the events; the answer describes the last one. */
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
