package io.sierra.client;

import io.sierra.client.internal.aggregate.ConflictRetryQueue;
import io.sierra.client.internal.aggregate.SnapshotFailureTracker;
import io.sierra.client.internal.connection.RetryingCommandSender;
import io.sierra.client.internal.group.ConsumerGroupSettings;
import io.sierra.client.internal.request.AppendRequest;
import io.sierra.client.internal.request.ScanTarget;
import io.sierra.protocol.version.ExpectedVersion;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The main API for events of one type: appends, reads, subscriptions and command handlers. Created
 * by {@link SierraClient#store}. Thread-safe.
 */
public final class TypedEvents<E> {
    private final SierraClient client;
    private final RetryingCommandSender dispatcher;
    private final EventTypes<E> types;
    private final UnaryOperator<Metadata> metadataEnricher;

    TypedEvents(
            SierraClient client,
            RetryingCommandSender dispatcher,
            EventTypes<E> types,
            UnaryOperator<Metadata> metadataEnricher) {
        this.metadataEnricher = metadataEnricher;
        this.client = client;
        this.dispatcher = dispatcher;
        this.types = types;
        types.requireUpcasts();
    }

    /**
     * Returns a view that adds metadata, such as the user or a trace id, to every append.
     *
     * @param more transforms the metadata of each append; runs on the appending thread
     */
    public TypedEvents<E> withMetadata(UnaryOperator<Metadata> more) {
        return new TypedEvents<>(
                client, dispatcher, types, given -> more.apply(metadataEnricher.apply(given)));
    }

    /**
     * Appends an event to a stream.
     *
     * @throws ConflictException if the stream does not have the expected version
     */
    public Appended append(String stream, ExpectedVersion expected, E event) {
        return append(stream, expected, List.of(event), /* id= */ null, Metadata.NONE);
    }

    /**
     * Appends events to a stream atomically.
     *
     * @throws ConflictException if the stream does not have the expected version
     */
    public Appended append(String stream, ExpectedVersion expected, List<? extends E> events) {
        return append(stream, expected, events, /* id= */ null, Metadata.NONE);
    }

    /**
     * Appends events to a stream atomically and idempotently. A retry with the same id stores
     * nothing and returns the original result, even if the stream has advanced since.
     *
     * @param id the idempotency key; null if the caller never retries the append
     * @throws ConflictException if the stream does not have the expected version
     * @throws IdConflictException if the id was already used for different events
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
     * Appends events to a stream atomically, without waiting for the reply. Appends to the same
     * stream are applied in call order, unless one of them has to be retried.
     */
    public CompletableFuture<Appended> appendAsync(
            String stream, ExpectedVersion expected, List<? extends E> events) {
        return transaction().append(stream, expected, events, Metadata.NONE).commitAsync();
    }

    /** Starts an atomic append to several streams that share a tag. */
    public Transaction<E> transaction() {
        return transaction(null);
    }

    /** Starts an idempotent transaction: a retry with the same id returns the original result. */
    public Transaction<E> transaction(@Nullable CommandId id) {
        return new Transaction<>(dispatcher, types, id, metadataEnricher);
    }

    /**
     * Runs a decision that reads and writes streams with a common tag, stores its events
     * atomically, and returns its result. The decision runs again if a stream that it has read
     * changes first, so it must have no other effects.
     *
     * @throws ConflictException if the streams keep changing for ten attempts and until the
     *     client's timeout
     * @throws RuntimeException whatever the decision throws; nothing is stored
     */
    public <T extends @Nullable Object> T decide(Function<DecisionTransaction<E>, T> decision) {
        return new DecisionCall<>(this, dispatcher, decision).decide();
    }

    /**
     * Runs a decision like {@link #decide}, but only once for a key. The decision's transaction
     * also stores a receipt, from which the clients of all languages answer a repeated request.
     *
     * @param resultClass the class of the result, which the codec must write as JSON. With {@link
     *     EventTypes#raw}, the class is {@code byte[]}, and the result is JSON in UTF-8
     * @throws KeyReusedException if the key belongs to a request with another fingerprint
     * @throws RefusedException with the code {@code ERASED} if the request was completed and its
     *     receipt is erased
     * @throws OutcomeUnknownException if the commit got no reply; repeat the call with the same key
     */
    public <T extends @Nullable Object> Execution<T> execute(
            RequestKey key, Class<T> resultClass, Function<DecisionTransaction<E>, T> decision) {
        return new DecisionCall<>(this, dispatcher, decision)
                .execute(key, new ResultFormat<T>(types, resultClass));
    }

    /**
     * Returns a consistency boundary for decisions that depend on several streams with this tag.
     *
     * @param tag the tag without its braces, such as {@code shop} for <code>order-17:{shop}</code>
     */
    public Boundary<E> within(String tag) {
        return new Boundary<>(this, dispatcher, tag, /* allowsErased= */ false);
    }

    /** Returns a query for the events of a stream, in version order. */
    public EventQuery<E> read(String stream) {
        return new EventQuery<>(
                dispatcher, types, ScanTarget.ofStream(stream, AppendRequest.keyOf(stream)));
    }

    /** Returns a query for the events of these types in a partition, in sequence order. */
    public EventQuery<E> readPartition(int partition) {
        return new EventQuery<>(dispatcher, types, ScanTarget.ofPartition(partition));
    }

    /**
     * Returns a query for the events of these types in all streams with a tag, in sequence order.
     * The query scans the tag's whole partition.
     *
     * @param tag the tag without its braces, such as {@code shop} for <code>order-17:{shop}</code>
     */
    public EventQuery<E> readTag(String tag) {
        return new EventQuery<>(dispatcher, types, ScanTarget.ofTag(tag));
    }

    /** Returns a builder for a subscription to stored and live events, by default all streams. */
    public Following<E> follow() {
        return new Following<>(client.context(), client::partitionOf, types);
    }

    /**
     * Returns a builder for a processor, a subscription that stores its checkpoints.
     *
     * @param name identifies the checkpoints; 1 to 180 characters
     * @param version at least 1. A new version has its own checkpoints, so it replays all events
     *     and can run alongside the old version
     */
    public Processor<E> processor(String name, int version) {
        return new Processor<>(client, dispatcher, types, name, version);
    }

    /** Returns a builder for workers that share the events as this consumer group. */
    public Workers<E> workers(String group) {
        return new Workers<>(
                client.context(),
                types,
                this::transaction,
                new ConsumerGroupSettings(group, types.names()));
    }

    /** Creates a command handler for the aggregates that {@code decider} defines. */
    public <C, S> CommandHandler<C, S, E> handler(Decider<C, S, E> decider) {
        return new CommandHandler<>(this, client.context(), decider);
    }

    ConflictRetryQueue turns() {
        return client.turns;
    }

    SnapshotFailureTracker snapshotHealth() {
        return client.snapshotHealth;
    }

    TypedEvents<RawEvent> raw() {
        return client.store(EventTypes.raw());
    }

    EventTypes<E> types() {
        return types;
    }
}
