package io.sierra.client.internal.projection;

import io.sierra.client.ParkedEvents;
import io.sierra.client.UnavailableException;
import io.sierra.client.internal.request.EventLookup;
import io.sierra.client.resp.StoredEvent;
import io.sierra.protocol.consumer.StreamPrefixes;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;

/** Reads single events as a processor sees them, which includes those trimmed after its start. */
record TrimmedEventReader(EventSearch search, SkippedGapCounter skipped) {
    /**
     * Returns a parked event, or nothing if it is gone and the processor accepts that.
     *
     * @throws io.sierra.client.ExpiredEventsException if the server reports a gap
     */
    Optional<StoredEvent> readParked(ParkedEvents.Entry entry) throws InterruptedException {
        EventLookup lookup = new EventLookup(search.context().dispatcher());
        Optional<StoredEvent> event = lookup.find(entry.id());
        if (event.isPresent() && !event.get().isErased()) {
            return event;
        }
        if (event.isEmpty()
                && !lookup.hasExpired(entry.stream(), entry.partition(), entry.sequence())) {
            throw new IllegalStateException(
                    "the parked event was not found on any node, although it has not expired");
        }
        EventSearch.Scope scope =
                new EventSearch.Scope(
                        StreamPrefixes.of(entry.stream()),
                        /* names= */ List.of(),
                        Map.of(entry.partition(), entry.sequence()),
                        Map.of(entry.partition(), entry.sequence() + 1));
        event = first(search, scope, found -> found.id().equals(entry.id()));
        if (event.isEmpty()) {
            skipped.onSkipped("a parked event of stream '" + entry.stream() + "' has expired");
        }
        return event;
    }

    /** Returns the first selected event of any partition between a start and its end. */
    Optional<StoredEvent> firstSelected(
            Map<Integer, Long> starts, Map<Integer, Long> ends, SelectionRegistry selections)
            throws InterruptedException {
        return first(
                search.allowingAllGaps(),
                new EventSearch.Scope(selections.prefixes(), selections.names(), starts, ends),
                selections::isDelivered);
    }

    private static Optional<StoredEvent> first(
            EventSearch search, EventSearch.Scope scope, Predicate<StoredEvent> isMatch)
            throws InterruptedException {
        long deadlineNanos = System.nanoTime() + search.context().dispatcher().timeoutNanos();
        AtomicReference<StoredEvent> first = new AtomicReference<>();
        boolean isComplete =
                search.run(
                        scope,
                        event -> {
                            if (first.get() == null && isMatch.test(event)) {
                                first.set(event);
                            }
                        },
                        () -> first.get() != null || System.nanoTime() - deadlineNanos > 0);
        if (first.get() == null && !isComplete) {
            throw new UnavailableException("timed out reading partitions " + scope.ends().keySet());
        }
        return Optional.ofNullable(first.get());
    }
}
