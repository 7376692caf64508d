package io.sierra.cluster;

import io.sierra.consumers.subscription.EventFilter;
import io.sierra.consumers.subscription.GapSettings;
import io.sierra.consumers.subscription.Positions;
import io.sierra.consumers.subscription.StalenessGuard;
import io.sierra.consumers.subscription.Subscriber;
import io.sierra.consumers.subscription.SubscriptionManager;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.command.SubscriptionOptions;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.read.EventView;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

/** A subscriber that records all events, heartbeats and failures. */
final class CollectingSubscriber implements Subscriber {
    final Queue<String> events = new ConcurrentLinkedQueue<>();
    final Queue<Failure> failures = new ConcurrentLinkedQueue<>();
    final AtomicInteger heartbeats = new AtomicInteger();

    /** Subscribes to all partitions from their beginning. */
    static CollectingSubscriber ofAll(SubscriptionManager subscriptions, long heartbeatMillis) {
        return ofAll(subscriptions, heartbeatMillis, subscriptions.stalenessGuard());
    }

    static CollectingSubscriber ofAll(
            SubscriptionManager subscriptions, long heartbeatMillis, StalenessGuard guard) {
        CollectingSubscriber collector = new CollectingSubscriber();
        SubscriptionOptions options =
                new SubscriptionOptions(
                        false, heartbeatMillis, List.of(), List.of(), false, /* pushKind= */ null);
        subscriptions
                .open(
                        new Command.SubscribePartitions(
                                new Command.PartitionSet.All(),
                                Map.of(),
                                new Command.Start.At(0),
                                Long.MAX_VALUE,
                                options),
                        EventFilter.ALL,
                        GapSettings.NONE,
                        guard,
                        collector)
                .start();
        return collector;
    }

    @Override
    public boolean isReady() {
        return true;
    }

    @Override
    public boolean onEvent(long cursor, EventView event) {
        events.add(event.partitionId() + "/" + event.partitionSequence());
        return true;
    }

    @Override
    public void onCaughtUp(Positions positions) {}

    @Override
    public void onHeartbeat(Positions positions) {
        heartbeats.incrementAndGet();
    }

    @Override
    public void onFailure(Failure failure) {
        failures.add(failure);
    }

    @Override
    public void flush() {}
}
