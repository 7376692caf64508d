package io.sierra.client;

import io.sierra.client.ReadSet.OnExpired;
import io.sierra.client.internal.connection.RetryingCommandSender;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** One call of {@link TypedEvents#decide} or {@link TypedEvents#execute}. */
final class DecisionCall<E, T extends @Nullable Object> {
    private final TypedEvents<E> events;
    private final Function<DecisionTransaction<E>, T> decision;
    private final DecisionRetries retries;

    DecisionCall(
            TypedEvents<E> events,
            RetryingCommandSender dispatcher,
            Function<DecisionTransaction<E>, T> decision) {
        this.events = events;
        this.decision = decision;
        this.retries = new DecisionRetries(dispatcher, events.turns(), dispatcher.timeoutNanos());
    }

    T decide() {
        return retries.run(reads -> {
            Transaction<E> writes = events.transaction();
            T result = callDecision(reads, writes);
            if (writes.isEmpty()) {
                requireOneInstant(reads);
            } else {
                var unused = retries.commit(reads, writes);
            }
            return result;
        });
    }

    /** Reading the key's stream makes each attempt conflict with a concurrent repetition. */
    Execution<T> execute(RequestKey key, ResultFormat<T> format) {
        return retries.run(reads -> {
            Optional<Recorded<RawEvent>> earlier =
                    reads.fold(
                            events.raw(),
                            key.stream(),
                            OnExpired.SKIP,
                            /* allowsErased= */ true,
                            Optional::empty,
                            (previous, event) -> Optional.of(event));
            return earlier.isPresent()
                    ? repeat(key, format, earlier.get())
                    : executeFirst(key, format, reads);
        });
    }

    private Execution<T> repeat(RequestKey key, ResultFormat<T> format, Recorded<RawEvent> stored) {
        Receipt receipt = Receipt.read(key, stored.event());
        T result;
        try {
            result = format.decode(receipt.result());
        } catch (RuntimeException e) {
            throw new UnreadableEventException(
                    "the request %s was completed, but its result cannot be deserialized: %s"
                            .formatted(key.stream(), e.getMessage()));
        }
        return new Execution<>(
                result,
                receipt.versions(),
                /* repeated= */ true,
                PositionedEventList.positionOf(stored));
    }

    private Execution<T> executeFirst(RequestKey key, ResultFormat<T> format, ReadSet reads) {
        Transaction<E> writes = events.transaction();
        T returned = callDecision(reads, writes);
        if (writes.changes(key.stream())) {
            throw new IllegalArgumentException(
                    "the decision writes to its key %s: give each request a stream of its own"
                            .formatted(key.stream()));
        }
        String json;
        T result;
        try {
            json = format.encode(returned);
            result = format.decode(json);
        } catch (RuntimeException e) {
            throw new IllegalArgumentException(
                    "the request %s was not stored because its result does not read back from JSON: %s"
                            .formatted(key.stream(), e.getMessage()),
                    e);
        }
        Receipt receipt = new Receipt(json, plannedVersions(reads, writes));
        writes.appendRaw(key.stream(), receipt.toEvent(key));
        Appended position = retries.commit(reads, writes).orElseThrow();
        return new Execution<>(result, receipt.versions(), /* repeated= */ false, position);
    }

    /** To know the versions in advance, the commit also depends on streams that were not read. */
    private static Map<String, Long> plannedVersions(ReadSet reads, Transaction<?> writes) {
        Map<String, Long> planned = new LinkedHashMap<>(writes.eventCounts());
        reads.include(planned.keySet());
        planned.replaceAll(
                (stream, count) -> Objects.requireNonNull(reads.versions().get(stream)) + count);
        return planned;
    }

    private T callDecision(ReadSet reads, Transaction<E> writes) {
        DecisionTransaction<E> transaction = new DecisionTransaction<>(events, reads, writes);
        try {
            return decision.apply(transaction);
        } catch (UnavailableException | OutcomeUnknownException | ErasedEventException e) {
            throw e;
        } catch (RuntimeException e) {
            requireOneInstant(reads); // a state that never existed must not reject the request
            throw e;
        } finally {
            transaction.finish();
        }
    }

    /** The read of a single stream always shows one instant. */
    private void requireOneInstant(ReadSet reads) {
        if (reads.versions().size() > 1 || !reads.isConsistent()) {
            retries.requireCurrent(reads);
        }
    }
}
