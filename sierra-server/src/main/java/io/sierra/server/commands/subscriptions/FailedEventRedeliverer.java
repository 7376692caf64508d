package io.sierra.server.commands.subscriptions;

import io.sierra.cluster.remote.NodeReader;
import io.sierra.consumers.gaps.GapCheck;
import io.sierra.consumers.groups.delivery.AbstractGroupMember;
import io.sierra.consumers.groups.delivery.InFlightTracker;
import io.sierra.consumers.groups.delivery.RetryQuota;
import io.sierra.consumers.groups.delivery.RetryReader;
import io.sierra.consumers.groups.state.RetriedEvent;
import io.sierra.consumers.subscription.EventFilter;
import io.sierra.consumers.subscription.GapSettings;
import io.sierra.consumers.subscription.Subscriber;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.FirstEventReader;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.function.IntToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Redelivers failed events to a consumer group member that subscribes with EPSUB. It chooses a
 * batch of retries, which take the next free slots in the member's window of unacknowledged events.
 * Confined to the subscription thread.
 */
final class FailedEventRedeliverer {
    private static final long MAX_BATCH = 1_024;

    private final AbstractGroupMember member;
    private final InFlightTracker tracker;
    private final NodeReader nodeReader;
    private final EventFilter wanted;
    private final long batchEvents;
    private final Queue<RetriedEvent> unsent = new ArrayDeque<>();
    private @Nullable RetriedEvent current;
    private GapSettings gaps = GapSettings.NONE;

    /** False until a new event follows the last batch, which matters for a window of one event. */
    private boolean hasYielded = true;

    FailedEventRedeliverer(
            AbstractGroupMember member,
            InFlightTracker tracker,
            NodeReader reader,
            EventFilter wanted,
            long window) {
        this.member = member;
        this.tracker = tracker;
        this.nodeReader = reader.withoutRetries();
        this.wanted = wanted;
        this.batchEvents = Math.min(window, MAX_BATCH);
    }

    boolean isIdle() {
        return unsent.isEmpty();
    }

    /** Drops the rest of the batch, whose events the next batch finds again. */
    void restart(GapSettings newGaps) {
        unsent.clear();
        gaps = newGaps;
    }

    /** Records any event that the subscription sends. */
    void onSent(long cursor, EventView event) {
        hasYielded = current == null;
        if (current == null) {
            tracker.onSent(cursor, event);
        } else {
            tracker.onRetriesSent(cursor, List.of(current), List.of());
        }
    }

    /** See {@link Subscriber#redeliver}. */
    boolean sendNext(boolean hasBacklog, EventVisitor delivery) throws IOException {
        if (unsent.isEmpty()) {
            return (hasYielded || !hasBacklog) && choose(hasBacklog);
        }
        switch (tracker.deliveryReadiness(unsent.element())) {
            case READY -> send(unsent.element(), delivery);
            case OBSOLETE -> unsent.remove();
            case WAITING -> {
                return false;
            }
        }
        return true;
    }

    private boolean choose(boolean hasBacklog) throws IOException {
        RetryQuota offer = tracker.retryQuota();
        if (offer.partitions().isEmpty()) {
            return false;
        }
        IntToLongFunction ends = id -> Objects.requireNonNull(offer.partitions().get(id)).end();
        RetryReader.Batch released =
                member.retryReader(offer, wanted, (_, _) -> true).readReleased(batchEvents, ends);
        requireNoGap(released);
        tracker.onRetriesSent(/* cursor= */ 0, List.of(), released.skipped());
        released.events().stream()
                .sorted(Comparator.comparingLong(RetriedEvent::sequence))
                .forEach(unsent::add);
        RetryReader.Batch batch =
                member.retryReader(offer, wanted, (_, _) -> true)
                        .read(
                                hasBacklog
                                        ? Math.max(1, offer.eventsReservedForRetries(batchEvents))
                                        : batchEvents,
                                hasBacklog ? RetryQuota.Load.BACKLOG : RetryQuota.Load.IDLE,
                                ends);
        requireNoGap(batch);
        tracker.onRetriesSent(/* cursor= */ 0, List.of(), batch.skipped());
        unsent.addAll(batch.events());
        return !unsent.isEmpty() || (!hasBacklog && !batch.skipped().isEmpty());
    }

    private void requireNoGap(RetryReader.Batch batch) throws IOException {
        GapCheck check = gaps.check();
        if (check != null && !batch.possibleGaps().isEmpty()) {
            batch.requireNoGap(check.newGuard(reader()));
        }
    }

    private EventReader reader() {
        return nodeReader.since(gaps.deliveryMillis());
    }

    /**
     * Cancels the batch if the event is unreadable or gone, so that no later event overtakes it.
     */
    private void send(RetriedEvent event, EventVisitor delivery) throws IOException {
        int id = event.partitionId();
        EventReader reader = reader();
        boolean isSent = false;
        current = event;
        try {
            ScanRange only = ScanRange.ascending(event.sequence(), event.sequence());
            isSent =
                    FirstEventReader.readFromPartition(
                                    reader,
                                    id,
                                    only,
                                    reader.watermark(id),
                                    found -> wanted.matches(found) ? delivery.onEvent(found) : null)
                            .isPresent();
        } finally {
            current = null;
            if (isSent) {
                unsent.remove();
            } else {
                unsent.clear();
            }
        }
    }
}
