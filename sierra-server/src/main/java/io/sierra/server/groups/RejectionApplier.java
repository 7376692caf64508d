package io.sierra.server.groups;

import io.sierra.server.groups.internal.ConsumerGroup;
import io.sierra.server.groups.internal.FailedStream;
import io.sierra.server.groups.internal.FailedStream.Attempts;
import io.sierra.server.groups.internal.FailedStream.Reason;
import io.sierra.server.groups.internal.FailedStream.State;
import io.sierra.server.groups.internal.PartitionFailures;
import io.sierra.server.groups.internal.PartitionState;
import io.sierra.server.groups.internal.RedeliveryBackoff;
import io.sierra.server.groups.internal.Rejection;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Combines an acknowledgement and its rejections into one state, so that no stored checkpoint
 * passes a rejected event whose stream is neither parked nor delayed.
 *
 * <p>A rejection takes effect only if its own acknowledgement passes the event. A repeated or
 * outdated request therefore counts no delivery. Use one instance for one change.
 */
final class RejectionApplier {
    /** So many failing streams indicate an outage, which must not leave streams to an operator. */
    private static final int OUTAGE_STREAMS = 100;

    private final ConsumerGroup before;
    private final List<PartitionState> shares;
    private final long backoffMillis;
    private final long nowMillis;

    /** The further streams that fit. Without room, a rejection holds back its whole partition. */
    private long room;

    /** Takes the states before and after the acknowledgement. */
    RejectionApplier(
            ConsumerGroup before,
            ConsumerGroup acknowledged,
            long backoffMillis,
            int capacity,
            long nowMillis) {
        this.before = before;
        this.shares = new ArrayList<>(acknowledged.partitions());
        this.backoffMillis = backoffMillis;
        this.nowMillis = nowMillis;
        this.room = (long) capacity - before.failedCount();
    }

    /**
     * Returns the new state.
     *
     * @param restarts true to restart the readers of the partitions. False only if the rejecting
     *     member owns the partitions and stays, because it then keeps its other in-flight events
     */
    ConsumerGroup apply(List<RejectedEvent> events, boolean restarts) {
        events.stream()
                .sorted(Comparator.comparingLong(each -> each.request().sequence()))
                .forEach(each -> shares.set(each.request().partitionId(), with(each, restarts)));
        ConsumerGroup next = before.withPartitions(shares);
        if (next.failedCount() - next.count(State.PARKED) < OUTAGE_STREAMS) {
            return next;
        }
        long retryMillis = nowMillis + RedeliveryBackoff.longestMillis(backoffMillis);
        return next.withEach(share ->
                share.changing(State.EXHAUSTED, stream -> stream.delayedUntil(retryMillis)));
    }

    private PartitionState with(RejectedEvent rejected, boolean restarts) {
        int id = rejected.request().partitionId();
        PartitionState old = before.partitions().get(id);
        PartitionState share = shares.get(id);
        Unacknowledged.Event event = rejected.event();
        if (restarts && (event == null || !old.isOpen(event.stream(), event.sequence()))) {
            return old; // voids the token, whose member has skipped the stream's later events
        }
        if (event == null) {
            return old.restarted();
        }
        FailedStream previous = old.failed().find(event.stream());
        FailedStream next;
        if (!old.isOpen(event.stream(), event.sequence())) {
            // The member has skipped the stream's later events, which must not count as handled.
            if (previous == null) {
                return old.restarted();
            }
            next = previous.fenced();
        } else if (share.isOpen(event.stream(), event.sequence())) {
            FailedStream current = share.failed().find(event.stream());
            if (restarts || previous == null || current == null) {
                return share;
            }
            next = current.fenced(); // the member will also skip a retry that is in flight
        } else if (previous == null && room-- <= 0) {
            return heldBack(share, event, old.failures().deliveriesWith(event));
        } else {
            next =
                    failed(
                            rejected,
                            event,
                            old,
                            previous == null
                                    ? nowMillis
                                    : Math.max(nowMillis, previous.failedMillis() + 1));
        }
        PartitionState changed = share.with(share.failed().with(next));
        return restarts ? changed.restarted() : changed;
    }

    private PartitionState heldBack(
            PartitionState share, Unacknowledged.Event event, int deliveries) {
        PartitionFailures failures = share.failures();
        long delay =
                RedeliveryBackoff.delayMillis(backoffMillis, deliveries, before.maxDeliveries());
        long round = Math.max(failures.epoch() + 1, nowMillis + delay);
        return new PartitionState(
                event.sequence(),
                share.owner(),
                new PartitionFailures(
                        round,
                        failures.suspectsEnd(),
                        event.sequence(),
                        deliveries,
                        failures.failed()));
    }

    private FailedStream failed(
            RejectedEvent rejected,
            Unacknowledged.Event event,
            PartitionState old,
            long failedMillis) {
        int limit = before.maxDeliveries();
        Attempts earlier = old.attemptsOf(event);
        int deliveries = earlier.deliveries() + old.failures().deliveriesWith(event);
        // An event that has held back its partition has not had the long delay for an outage.
        boolean wasHeldBack =
                old.failures().deliveriesWith(event) > 1 && old.failures().blamesRejection();
        int failures = wasHeldBack && limit > 1 ? Math.min(deliveries, limit - 1) : deliveries;
        long delay = rejected.request().delayMillis();
        State state = delay == Rejection.PARK ? State.PARKED : State.DELAYED;
        if (delay == Rejection.BACKOFF) {
            state = limit > 0 && failures >= limit ? State.EXHAUSTED : State.DELAYED;
            delay = RedeliveryBackoff.streamDelayMillis(backoffMillis, failures, limit);
        }
        return new FailedStream(
                event.stream(),
                event.version(),
                event.sequence(),
                failedMillis,
                state,
                state.isParked() ? 0 : nowMillis + delay,
                new Attempts(
                        deliveries,
                        /* crashes= */ 0,
                        /* suspectsEnd= */ 0,
                        reasonOf(rejected, earlier.reason())));
    }

    private static @Nullable Reason reasonOf(RejectedEvent rejected, @Nullable Reason earlier) {
        if (rejected.reasonSequence().isEmpty()) {
            return null;
        }
        long sequence = rejected.reasonSequence().getAsLong();
        if (earlier == null) {
            return new Reason(sequence, /* revision= */ 0);
        }
        return earlier.sequence() == sequence
                ? earlier
                : new Reason(sequence, earlier.revision() + 1);
    }
}
