package io.sierra.consumers.groups;

import io.sierra.consumers.groups.state.ConsumerGroup;
import io.sierra.consumers.groups.state.FailedStream;
import io.sierra.consumers.groups.state.FailedStream.State;
import io.sierra.consumers.groups.state.FailedStreams;
import io.sierra.consumers.groups.state.GroupPartitionState;
import io.sierra.consumers.groups.state.RedeliveryBackoff;
import io.sierra.consumers.groups.state.StreamHoldRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.BiFunction;

/**
 * Updates the streams that a consumer group member <em>holds</em>: it is still processing one of
 * their events, so their later events are withheld. A poll's {@link StreamHoldRequest} apply only
 * to that poll. The stored state {@link State#HELD} lasts until the member reports the event's
 * outcome, so it also survives a lost reply and a move to another node.
 */
record StreamHoldUpdater(ConsumerGroup group, UUID member) {
    boolean exist() {
        return group.partitions().stream()
                .anyMatch(each -> member.equals(each.owner()) && each.failedStreams().hasHeld());
    }

    /**
     * Marks the streams that a poll holds as {@link State#HELD}. A stream that has to wait anyway,
     * such as a parked stream, keeps its state.
     */
    ConsumerGroup begin(StreamHoldRequest holds, long nowMillis) {
        if (holds.isEmpty()) {
            return group;
        }
        return withEachPartition((id, partition) -> {
            FailedStreams streams = partition.failedStreams();
            for (String streamId : holds.heldStreamsOf(id)) {
                FailedStream stream = streams.find(streamId);
                if (stream != null) {
                    streams = streams.withStream(stream.holdIfDue(nowMillis));
                }
            }
            return partition.withFailures(streams);
        });
    }

    /** Ends all holds without a failure. */
    ConsumerGroup release() {
        return withEachPartition((_, partition) -> partition.withoutHolds());
    }

    /**
     * Ends the holds after a crash, except the {@code kept} holds. A crash normally counts against
     * an event only if the member had no other event. A held event is seldom alone, so the crash
     * counts against each held event instead.
     */
    ConsumerGroup fail(StreamHoldRequest kept, long nowMillis, long backoffMillis) {
        return withEachPartition((id, partition) ->
                partition.mapFailedStreams(
                        State.HELD,
                        stream ->
                                kept.heldStreamsOf(id).contains(stream.id())
                                        ? stream
                                        : crashed(stream, nowMillis, backoffMillis)));
    }

    private FailedStream crashed(FailedStream stream, long nowMillis, long backoffMillis) {
        int limit = group.maxDeliveries();
        if (limit == 0) {
            return stream.endHold();
        }
        long delayMillis =
                RedeliveryBackoff.delayMillis(
                        backoffMillis, stream.attempts().crashes() + 1, limit);
        // The member may also have an unacknowledged redelivery of this event. The new epoch voids
        // that delivery, so that the crash counts only once.
        return stream.recordMemberCrash(limit, group.isInOutage(), nowMillis + delayMillis)
                .fenceInFlightEvents();
    }

    /**
     * Returns true if the member holds an event that has already seen a crash, and that one more
     * crash would park. The member then receives nothing else. Otherwise, another event could crash
     * the member, and the held event would be parked only because it is slow.
     *
     * @param earliestMillis older holds are ignored, because their handlers may never return
     */
    boolean needIsolation(StreamHoldRequest holds, long earliestMillis) {
        if (holds.isEmpty() || group.maxDeliveries() == 0) {
            return false;
        }
        for (int id : group.partitionsOf(member).keySet()) {
            for (FailedStream stream :
                    group.partitions().get(id).failedStreams().inState(State.HELD)) {
                if (holds.heldStreamsOf(id).contains(stream.id())
                        && stream.dueMillis() >= earliestMillis
                        && stream.attempts().crashes() > 0
                        && stream.wouldParkOnCrash(group.maxDeliveries(), group.isInOutage())) {
                    return true;
                }
            }
        }
        return false;
    }

    private ConsumerGroup withEachPartition(
            BiFunction<Integer, GroupPartitionState, GroupPartitionState> change) {
        List<GroupPartitionState> states = new ArrayList<>(group.partitions());
        for (int id : group.partitionsOf(member).keySet()) {
            states.set(id, change.apply(id, states.get(id)));
        }
        return group.withPartitions(states);
    }
}
