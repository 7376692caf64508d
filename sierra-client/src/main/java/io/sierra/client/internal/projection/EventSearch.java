package io.sierra.client.internal.projection;

import io.sierra.client.Positions;
import io.sierra.client.internal.history.AnchoredPositions;
import io.sierra.client.internal.history.CheckpointDivergenceCheck;
import io.sierra.client.internal.subscription.ClientContext;
import io.sierra.client.internal.subscription.GapPolicy;
import io.sierra.client.internal.subscription.SubscriptionFilter;
import io.sierra.client.internal.subscription.SubscriptionRunner;
import io.sierra.client.resp.StoredEvent;
import io.sierra.protocol.consumer.StreamPrefixes;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Searches partitions through a temporary subscription. Unlike a scan, it sees the events that were
 * trimmed after a consumer's start, and fails at that consumer's gaps.
 *
 * @param consumer the name in failures
 */
record EventSearch(
        ClientContext context,
        CheckpointDivergenceCheck history,
        String consumer,
        GapPolicy gaps,
        long startMillis) {
    /**
     * The events to visit.
     *
     * @param names empty for all names
     * @param starts the first sequence by partition, by default 0
     * @param ends the sequence after the last event, for each partition to search
     */
    record Scope(
            StreamPrefixes prefixes,
            List<String> names,
            Map<Integer, Long> starts,
            Map<Integer, Long> ends) {
        private boolean includes(StoredEvent event) {
            return event.sequence() < ends.getOrDefault(event.partition(), 0L);
        }

        private boolean isPassedBy(Positions positions) {
            return ends.entrySet().stream()
                    .allMatch(end ->
                            positions.next().getOrDefault(end.getKey(), 0L) >= end.getValue());
        }
    }

    EventSearch allowingAllGaps() {
        return new EventSearch(context, history, consumer, GapPolicy.ALLOW_ALL, startMillis);
    }

    /** Visits the events on another thread. Returns false if {@code isDone} ends it early. */
    boolean run(Scope scope, Consumer<StoredEvent> visitor, BooleanSupplier isDone)
            throws InterruptedException {
        if (scope.ends().isEmpty()) {
            return true;
        }
        AnchoredPositions start =
                new AnchoredPositions(AnchoredPositions.checkpointsOf(scope.starts()), startMillis);
        SubscriptionRunner search =
                new SubscriptionRunner(
                        /* name= */ "",
                        context,
                        history,
                        new SubscriptionFilter(null, 0, scope.prefixes(), scope.ends().keySet()),
                        scope.names(),
                        new Positions(start),
                        event -> {
                            if (scope.includes(event)) {
                                visitor.accept(event);
                            }
                        },
                        caughtUp -> {});
        try (SubscriptionRunner running =
                search.checking(consumer, gaps, /* onSkipped= */ null).begin()) {
            running.awaitUntil(
                    () -> scope.isPassedBy(running.positions()) || isDone.getAsBoolean());
            return scope.isPassedBy(running.positions());
        }
    }
}
