package io.sierra.client.internal.projection;

import io.sierra.client.Appended;
import io.sierra.client.ParkedEvents;
import io.sierra.client.Positions;
import io.sierra.client.UnavailableException;
import io.sierra.client.internal.history.AnchoredCheckpoint;
import io.sierra.client.internal.history.AnchoredPositions;
import io.sierra.client.internal.history.CheckpointDivergenceCheck;
import io.sierra.client.internal.request.EventLookup;
import io.sierra.client.internal.request.ScanTarget;
import io.sierra.client.internal.subscription.ClientContext;
import io.sierra.client.internal.subscription.GapPolicy;
import io.sierra.client.internal.subscription.SubscriptionFilter;
import io.sierra.client.internal.subscription.SubscriptionRunner;
import io.sierra.client.resp.StoredEvent;
import io.sierra.protocol.consumer.StreamPrefixes;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Reads single events as a processor sees them, which includes those trimmed after its start. */
record TrimmedEventReader(
        ClientContext context,
        CheckpointDivergenceCheck history,
        String processor,
        GapPolicy gaps,
        long startMillis,
        SkippedGapCounter skipped) {
    /**
     * Returns a parked event, or nothing if it is gone and the processor accepts that.
     *
     * @throws io.sierra.client.ExpiredEventsException if the server reports a gap
     */
    Optional<StoredEvent> readParked(ParkedEvents.Entry entry) throws InterruptedException {
        EventLookup lookup = new EventLookup(context.dispatcher());
        Optional<StoredEvent> event = lookup.find(entry.id());
        if (event.isPresent() && !event.get().isErased()) {
            return event;
        }
        if (event.isEmpty()
                && !lookup.hasExpired(entry.stream(), entry.partition(), entry.sequence())) {
            throw new IllegalStateException(
                    "the parked event was not found on any node, although it has not expired");
        }
        event =
                firstFrom(entry.partition(), entry.sequence(), entry.stream(), List.of(), gaps)
                        .filter(first -> first.id().equals(entry.id()));
        if (event.isEmpty()) {
            skipped.onSkipped("a parked event of stream '" + entry.stream() + "' has expired");
        }
        return event;
    }

    /**
     * If an append is trimmed, returns the first selected event of its stream from a sequence on.
     */
    Optional<StoredEvent> firstSelectedOf(
            Appended appended, long start, SelectionRegistry selections)
            throws InterruptedException {
        int partition = appended.partition();
        ScanTarget log = ScanTarget.ofPartition(partition);
        if (new EventLookup(context.dispatcher()).at(log, appended.lastSequence()) != null) {
            return Optional.empty();
        }
        return firstFrom(
                        partition,
                        start,
                        appended.stream(),
                        selections.names(),
                        GapPolicy.ALLOW_ALL)
                .filter(selections::select);
    }

    private Optional<StoredEvent> firstFrom(
            int partition, long sequence, String prefix, List<String> names, GapPolicy policy)
            throws InterruptedException {
        long startNanos = System.nanoTime();
        CompletableFuture<Optional<StoredEvent>> first = new CompletableFuture<>();
        Map<Integer, AnchoredCheckpoint> position =
                Map.of(partition, AnchoredCheckpoint.at(sequence));
        SubscriptionFilter scope =
                new SubscriptionFilter(null, 0, StreamPrefixes.of(prefix), Set.of(partition));
        try (SubscriptionRunner reader =
                new SubscriptionRunner(
                                /* name= */ "",
                                context,
                                history,
                                scope,
                                names,
                                new Positions(new AnchoredPositions(position, startMillis)),
                                event -> first.complete(Optional.of(event)),
                                caughtUp -> first.complete(Optional.empty()))
                        .checking(processor, policy, /* onSkipped= */ null)
                        .begin()) {
            long timeoutNanos = context.dispatcher().timeoutNanos();
            reader.awaitUntil(
                    () -> first.isDone() || System.nanoTime() - startNanos > timeoutNanos);
        }
        if (!first.isDone()) {
            throw new UnavailableException("timed out reading partition " + partition);
        }
        return first.join();
    }
}
