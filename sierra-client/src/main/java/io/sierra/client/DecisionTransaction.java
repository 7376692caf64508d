package io.sierra.client;

import io.sierra.client.ReadSet.OnExpired;
import io.sierra.protocol.version.ExpectedVersion;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One attempt of a {@linkplain TypedEvents#decide decision}. Its writes are stored when the
 * decision returns, and only if no stream that it has read has changed. All its streams need a
 * common tag, such as <code>{shop}</code>. Not thread-safe, and unusable after the decision has
 * returned.
 */
public final class DecisionTransaction<E> {
    private final TypedEvents<E> events;
    private final ReadSet reads;
    private final Transaction<E> writes;
    private final boolean allowsErased;

    /** Shared with the views of this transaction. */
    private final AtomicBoolean isFinished;

    DecisionTransaction(TypedEvents<E> events, ReadSet reads, Transaction<E> writes) {
        this.events = events;
        this.reads = reads;
        this.writes = writes;
        this.allowsErased = false;
        this.isFinished = new AtomicBoolean();
    }

    private DecisionTransaction(DecisionTransaction<E> strict) {
        this.events = strict.events;
        this.reads = strict.reads;
        this.writes = strict.writes;
        this.allowsErased = true;
        this.isFinished = strict.isFinished;
    }

    /**
     * Returns a view of this transaction whose reads skip erased events, as in {@code
     * tx.allowErased().read(stream)}. With {@link EventTypes#raw}, they return them as {@code
     * $erased}.
     */
    public DecisionTransaction<E> allowErased() {
        return new DecisionTransaction<>(this);
    }

    /**
     * Returns the stored events of a stream, without the appends of this attempt.
     *
     * @throws ExpiredEventsException if events of the stream have been trimmed
     * @throws ErasedEventException if an event is erased, except with {@link #allowErased}
     */
    public List<Recorded<E>> read(String stream) {
        requireOpen();
        return reads.read(events, stream, OnExpired.SUGGEST_READ_REMAINING, allowsErased);
    }

    /** Like {@link #read}, but returns the remaining events of a trimmed stream. */
    public List<Recorded<E>> readRemaining(String stream) {
        requireOpen();
        return reads.read(events, stream, OnExpired.SKIP, allowsErased);
    }

    /**
     * Returns the state after the events that {@link #read} would return, without keeping them in
     * memory.
     *
     * @param initial creates the state of an empty stream
     * @param evolve returns the state after one event, and may modify its argument
     * @throws ExpiredEventsException if events of the stream have been trimmed
     * @throws ErasedEventException if an event is erased, except with {@link #allowErased}
     */
    public <S extends @Nullable Object> S fold(
            String stream, Supplier<S> initial, BiFunction<S, E, S> evolve) {
        requireOpen();
        return reads.fold(
                events,
                stream,
                OnExpired.SUGGEST_READ_REMAINING,
                allowsErased,
                initial,
                (state, stored) -> evolve.apply(state, stored.event()));
    }

    /** Appends an event without metadata. */
    public void append(String stream, E event) {
        append(stream, List.of(event), Metadata.NONE);
    }

    /** Appends events without metadata. */
    public void append(String stream, List<? extends E> newEvents) {
        append(stream, newEvents, Metadata.NONE);
    }

    /**
     * Appends events to a stream, which the decision need not have read.
     *
     * @throws IllegalArgumentException if the stream shares no tag with the other streams
     */
    public void append(String stream, List<? extends E> newEvents, Metadata metadata) {
        requireOpen();
        writes.append(stream, ExpectedVersion.any(), newEvents, metadata);
    }

    /** Sets a deadline without metadata that is due {@code delay} after the commit. */
    public void later(String stream, Duration delay, E event) {
        later(stream, Later.in(delay, event), Metadata.NONE);
    }

    /**
     * Sets a deadline, which replaces the stream's earlier deadline. The server appends the
     * deadline's event when it is due, unless the stream gets an event after this decision.
     *
     * @param metadata the metadata of the deadline's event
     */
    public void later(String stream, Later<? extends E> deadline, Metadata metadata) {
        requireOpen();
        writes.setDeadline(stream, deadline, metadata);
    }

    /** Cancels the deadline of a stream, if it has one. */
    public void cancelLater(String stream) {
        requireOpen();
        writes.appendTo(stream).cancelLater(stream);
    }

    void finish() {
        isFinished.set(true);
    }

    private void requireOpen() {
        if (isFinished.get()) {
            throw new IllegalStateException(
                    "the transaction has ended: read and write before the decision returns");
        }
    }
}
