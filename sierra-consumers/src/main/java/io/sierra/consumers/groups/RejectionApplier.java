package io.sierra.consumers.groups;

import io.sierra.consumers.groups.state.ConsumerGroup;
import io.sierra.consumers.groups.state.FailedStream;
import io.sierra.consumers.groups.state.FailedStream.Attempts;
import io.sierra.consumers.groups.state.FailedStream.Reason;
import io.sierra.consumers.groups.state.FailedStream.State;
import io.sierra.consumers.groups.state.FailureEpochs;
import io.sierra.consumers.groups.state.GroupPartitionState;
import io.sierra.consumers.groups.state.PartitionFailures;
import io.sierra.consumers.groups.state.RedeliveryBackoff;
import io.sierra.consumers.groups.state.Rejection;
import io.sierra.consumers.groups.state.UnacknowledgedEvents;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Applies a consumer group member's acknowledgement and its rejections of individual events as one
 * atomic state change. For example, a member acknowledges sequences 10 to 19, and rejects 12. The
 * checkpoint moves to 20, and in the same change the stream of event 12 gets its own cursor at 12.
 * With two changes, a crash between them would lose event 12.
 *
 * <p>A rejection takes effect only if its own acknowledgement passes the event. A repeated or
 * outdated request therefore counts no delivery. Use one instance for one change.
 */
final class RejectionApplier {

    /** How the rejecting member relates to the group. */
    enum Sender {
        /**
         * The member owns the partitions and stays in the group. Its other events remain in flight.
         */
        OWNER,

        /**
         * The request replaces the member with a new member. The readers of its partitions
         * therefore restart.
         */
        REJOINING,

        /** Like {@link #REJOINING}, but the group has already recorded the member's departure. */
        DEPARTED
    }

    private final ConsumerGroup before;
    private final List<GroupPartitionState> states;
    private final long backoffMillis;
    private final long nowMillis;

    /** The events that have reached the delivery limit in this change. */
    private final List<UnacknowledgedEvents.Event> exhausted = new ArrayList<>();

    /**
     * How many more failed streams the group can store. Without room, a rejection holds back its
     * whole partition.
     */
    private long room;

    /** Takes the states before and after the acknowledgement. */
    RejectionApplier(
            ConsumerGroup before,
            ConsumerGroup acknowledged,
            long backoffMillis,
            int capacity,
            long nowMillis) {
        this.before = before;
        this.states = new ArrayList<>(acknowledged.partitions());
        this.backoffMillis = backoffMillis;
        this.nowMillis = nowMillis;
        this.room = (long) capacity - before.failedStreamCount();
    }

    ConsumerGroup apply(List<RejectedEvent> events, Sender sender) {
        events.stream()
                .sorted(Comparator.comparingLong(each -> each.request().sequence()))
                .forEach(each -> states.set(each.request().partitionId(), with(each, sender)));
        if (!exhausted.isEmpty() && !before.withPartitions(states).isInOutage()) {
            exhausted.forEach(this::park);
        }
        return before.withPartitions(states);
    }

    private void park(UnacknowledgedEvents.Event event) {
        GroupPartitionState partition = states.get(event.partitionId());
        FailedStream stream = partition.failedStreams().find(event.stream());
        // Another rejection in the same request may have restored the partition's earlier state.
        // The stream is then missing or unchanged, and must not be parked.
        FailedStream previous =
                before.partitions().get(event.partitionId()).failedStreams().find(event.stream());
        if (stream != null && !stream.equals(previous)) {
            states.set(
                    event.partitionId(),
                    partition.withFailures(partition.failedStreams().withStream(stream.park())));
        }
    }

    private GroupPartitionState with(RejectedEvent rejected, Sender sender) {
        boolean restarts = sender != Sender.OWNER;
        int id = rejected.request().partitionId();
        GroupPartitionState old = before.partitions().get(id);
        GroupPartitionState partition = states.get(id);
        UnacknowledgedEvents.Event event = rejected.event();
        if (restarts
                && (event == null || !old.isUnacknowledged(event.stream(), event.sequence()))) {
            return old; // voids the token, whose member has skipped the stream's later events
        }
        if (event == null) {
            return old.withNextParkingEpoch();
        }
        FailedStream previous = old.failedStreams().find(event.stream());
        FailedStream next;
        if (!old.isUnacknowledged(event.stream(), event.sequence())) {
            // The event was already acknowledged, so the rejection has no effect. The member has
            // still skipped the stream's later events, which must not count as handled. A new epoch
            // voids their acknowledgement.
            if (previous == null) {
                return old.withNextParkingEpoch();
            }
            next = previous.fenceInFlightEvents();
        } else if (partition.isUnacknowledged(event.stream(), event.sequence())) {
            FailedStream current = partition.failedStreams().find(event.stream());
            if (restarts || previous == null || current == null) {
                return partition;
            }
            next = current.fenceInFlightEvents(); // the member will also skip a retry that is in
            // flight
        } else if (previous == null && room-- <= 0) {
            return rejected.request().isRelease()
                    ? rewound(partition, event, old)
                    : heldBack(partition, event, old.failures().failureCountIncluding(event));
        } else if (rejected.request().isRelease()) {
            next = released(event, old, sender);
        } else {
            next = failed(rejected, event, old, sender);
        }
        GroupPartitionState changed =
                partition.withFailures(partition.failedStreams().withStream(next));
        return restarts ? changed.withNextParkingEpoch() : changed;
    }

    /** Releases an event for whose stream the group has no room. */
    private static GroupPartitionState rewound(
            GroupPartitionState partition,
            UnacknowledgedEvents.Event event,
            GroupPartitionState old) {
        PartitionFailures failures =
                old.failures()
                        .clearSuspectsBefore(event.sequence())
                        .withFailedStreams(partition.failedStreams());
        return new GroupPartitionState(event.sequence(), partition.owner(), failures)
                .withNextParkingEpoch();
    }

    /** Pauses the partition at an event. The delivery limit ignores such a rejection. */
    private GroupPartitionState heldBack(
            GroupPartitionState partition, UnacknowledgedEvents.Event event, int deliveries) {
        long delay =
                RedeliveryBackoff.delayMillis(backoffMillis, deliveries, before.maxDeliveries());
        long epoch =
                FailureEpochs.epochAtLeast(nowMillis + delay, partition.failures().epoch() + 1);
        return new GroupPartitionState(
                event.sequence(),
                partition.owner(),
                new PartitionFailures(
                        epoch,
                        /* suspectsEnd= */ 0,
                        event.sequence(),
                        deliveries,
                        partition.failedStreams()));
    }

    /**
     * Returns the stream of a released event. A release does not count as a delivery. If the stream
     * had already failed, it keeps its state, so a released retry is still a retry.
     */
    private FailedStream released(
            UnacknowledgedEvents.Event event, GroupPartitionState old, Sender sender) {
        FailedStream previous = old.failedStreams().find(event.stream());
        if (previous != null) {
            return previous.advancedTo(event.sequence(), event.version())
                    .endHold()
                    .fenceInFlightEvents();
        }
        Attempts attempts = old.attemptsOf(event);
        if (sender == Sender.DEPARTED && attempts.deliveryCount() == 0) {
            attempts = Attempts.NONE; // an event that was never begun has not caused the timeout
        }
        return new FailedStream(
                event.stream(),
                event.version(),
                event.sequence(),
                FailureEpochs.initialEpoch(nowMillis),
                State.RELEASED,
                /* dueMillis= */ 0,
                attempts);
    }

    private FailedStream failed(
            RejectedEvent rejected,
            UnacknowledgedEvents.Event event,
            GroupPartitionState old,
            Sender sender) {
        FailedStream previous = old.failedStreams().find(event.stream());
        Attempts earlier = old.attemptsOf(event);
        Attempts attempts = attemptsAfter(rejected, earlier, sender);
        long delay = rejected.request().delayMillis();
        State state = delay == Rejection.PARK ? State.PARKED : State.DELAYED;
        if (delay == Rejection.BACKOFF) {
            int limit = before.maxDeliveries();
            delay =
                    RedeliveryBackoff.streamDelayMillis(
                            backoffMillis, attempts.failureCount(), limit);
            if (limit > 0 && attempts.failureCount() >= limit) {
                exhausted.add(event);
            }
        }
        long epoch =
                previous == null
                        ? FailureEpochs.initialEpoch(nowMillis)
                        : FailureEpochs.epochAtLeast(nowMillis, previous.epoch() + 1);
        return new FailedStream(
                event.stream(),
                event.version(),
                event.sequence(),
                epoch,
                state,
                state.isParked() ? 0 : nowMillis + delay,
                attempts);
    }

    /** Decides whether a rejection counts toward the delivery limit. */
    private static Attempts attemptsAfter(RejectedEvent rejected, Attempts earlier, Sender sender) {
        int failures = earlier.failureCount();
        int uncounted = earlier.uncounted();
        // If the member's departure has already counted as a crash, the rejection does not count
        // again. For example, a handler times out, and then reports the failure of the same
        // delivery.
        boolean isRecorded = sender == Sender.DEPARTED && earlier.crashes() > 0;
        if (!isRecorded && rejected.request().hasDelay()) {
            uncounted = Math.min(uncounted + 1, FailedStreamCodec.MAX_UNCOUNTED);
        } else if (!isRecorded) {
            failures++;
        }
        return new Attempts(
                failures + uncounted,
                uncounted,
                /* crashes= */ 0,
                /* suspectsEnd= */ 0,
                reasonOf(rejected, earlier.reason()));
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
