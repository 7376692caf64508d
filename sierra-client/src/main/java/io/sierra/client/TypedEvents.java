package io.sierra.client;

import io.sierra.client.internal.connection.Calls;
import io.sierra.client.internal.group.WorkerSettings;
import io.sierra.client.internal.request.Append;
import io.sierra.client.internal.request.Range;
import io.sierra.protocol.version.ExpectedVersion;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Typed events: appending, reading, following, deciding. Thread-safe. */
public final class TypedEvents<E> {
    private final SierraClient client;
    private final Calls calls;
    private final EventTypes<E> types;
    private final UnaryOperator<Metadata> completion;

    TypedEvents(
            SierraClient client,
            Calls calls,
            EventTypes<E> types,
            UnaryOperator<Metadata> completion) {
        this.completion = completion;
        this.client = client;
        this.calls = calls;
        this.types = types;
        types.requireUpcasts();
    }

    /**
     * Returns the same events with metadata that every append gets, such as the user or the trace.
     *
     * @param more adds to the metadata of an append; runs on the thread that appends
     */
    public TypedEvents<E> withMetadata(UnaryOperator<Metadata> more) {
        return new TypedEvents<>(
                client, calls, types, given -> more.apply(completion.apply(given)));
    }

    /**
     * Appends an event to a stream.
     *
     * @throws ConflictException if the stream does not have the expected version
     */
    public Appended append(String stream, ExpectedVersion expected, E event) {
        return append(stream, expected, List.of(event), /* id= */ null, Metadata.NONE);
    }

    /** Appends events to a stream, all or none. */
    public Appended append(String stream, ExpectedVersion expected, List<? extends E> events) {
        return append(stream, expected, events, /* id= */ null, Metadata.NONE);
    }

    /**
     * Appends events to a stream, all or none, and only once: if the command is repeated, it gets
     * its first answer, whatever version the stream has by then.
     *
     * @param id null: the caller never repeats this
     * @throws ConflictException if the stream does not have the expected version
     * @throws IdConflictException if the command is stored with other events
     */
    public Appended append(
            String stream,
            ExpectedVersion expected,
            List<? extends E> events,
            @Nullable CommandId id,
            Metadata metadata) {
        return transaction(id).append(stream, expected, events, metadata).commit();
    }

    /**
     * Appends events to a stream, all or none. Appends to one stream keep their order unless one
     * has to be repeated.
     */
    public CompletableFuture<Appended> appendAsync(
            String stream, ExpectedVersion expected, List<? extends E> events) {
        return transaction().append(stream, expected, events, Metadata.NONE).commitAsync();
    }

    /** Begins an append to several streams with a common tag: all events are stored, or none. */
    public Transaction<E> transaction() {
        return transaction(null);
    }

    /** The same, but only once: if the command is repeated, it gets its first answer. */
    public Transaction<E> transaction(@Nullable CommandId id) {
        return new Transaction<>(calls, types, id, completion);
    }

    /**
     * Begins decisions that rest on several streams with this tag, such as <code>{shop-1}:order-17
     * </code> and <code>{shop-1}:customer-9</code>.
     *
     * @param tag the text in braces
     */
    public Boundary<E> within(String tag) {
        return new Boundary<>(this, calls, tag);
    }

    /** Reads the events of a stream. */
    public EventQuery<E> read(String stream) {
        return new EventQuery<>(calls, types, Range.ofStream(stream, Append.keyOf(stream)));
    }

    /** Reads the events of these types that a partition has, by their sequences. */
    public EventQuery<E> readPartition(int partition) {
        return new EventQuery<>(calls, types, Range.ofPartition(partition));
    }

    /**
     * Reads the events of these types in all streams with a tag, by their sequences. It looks
     * through the tag's partition, so it takes as long as reading that.
     *
     * @param tag the text in braces
     */
    public EventQuery<E> readTag(String tag) {
        return new EventQuery<>(calls, types, Range.ofTag(tag));
    }

    /** Follows stored and new events, by default those of all streams. */
    public Following<E> follow() {
        return new Following<>(client, types);
    }

    /**
     * Follows events and remembers how far it is. Another version of the same name begins anew,
     * beside the old one.
     *
     * @param version 1 or more
     */
    public Processor<E> processor(String name, int version) {
        return new Processor<>(client, calls, types, name, version);
    }

    /** Shares the events of a stream among workers, in all programs that name this group. */
    public Workers<E> workers(String group) {
        return new Workers<>(client.home(), types, this::transaction, new WorkerSettings(group));
    }

    /** Creates a handler of commands with these rules. */
    public <C, S> CommandHandler<C, S, E> handler(Decider<C, S, E> decider) {
        return new CommandHandler<>(this, calls, decider);
    }

    EventTypes<E> types() {
        return types;
    }
}
