package io.sierra.consumers.groups.state;

import io.sierra.consumers.groups.state.FailedStream.State;
import java.util.Objects;
import java.util.SortedSet;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A consumer group's state for one partition: the member that it is assigned to, and its
 * checkpoint.
 *
 * @param next all events before this sequence are acknowledged, except those of failed or released
 *     streams
 * @param owner the member that reads the partition; null if unassigned
 */
public record GroupPartitionState(long next, @Nullable UUID owner, PartitionFailures failures) {
    /** Creates the state of a partition without failed or released streams. */
    public GroupPartitionState(long next, @Nullable UUID owner) {
        this(next, owner, PartitionFailures.NONE);
    }

    /**
     * Returns the first sequence that may be unacknowledged, counting failed or released streams.
     */
    public long firstUnacknowledgedSequence() {
        return failures.firstUnacknowledgedSequence(next);
    }

    /** Returns true if an event still has to be delivered or acknowledged. */
    public boolean isUnacknowledged(String stream, long sequence) {
        FailedStream failed = failedStreams().find(stream);
        return sequence >= (failed == null ? next : failed.sequence());
    }

    public FailedStreams failedStreams() {
        return failures.failed();
    }

    public FailedStream.Attempts attemptsOf(UnacknowledgedEvents.Event event) {
        FailedStream stream = failedStreams().find(event.stream());
        if (stream == null) {
            return failures.attemptsOf(event);
        }
        return stream.sequence() == event.sequence()
                ? stream.attempts()
                : FailedStream.Attempts.NONE;
    }

    public GroupPartitionState withFailures(FailedStreams failed) {
        return withFailures(failures.withFailedStreams(failed));
    }

    public GroupPartitionState mapFailedStreams(
            State state, Function<FailedStream, @Nullable FailedStream> change) {
        SortedSet<FailedStream> streams = failedStreams().inState(state);
        return streams.isEmpty() ? this : withFailures(failedStreams().mapStreams(streams, change));
    }

    /**
     * Assigns the partition. If the owner changes while the partition has failed streams, the holds
     * end and a new parking epoch starts. The group then ignores the previous owner's checkpoints.
     *
     * <p>For example, the previous owner has read up to sequence 20, and has skipped event 15
     * because its stream was delayed. The next owner starts at the stored checkpoint 10, where that
     * stream catches up and loses its own cursor. A late checkpoint of 20 would now pass event 15,
     * which no member has handled.
     */
    GroupPartitionState ownedBy(@Nullable UUID newOwner) {
        GroupPartitionState partition =
                new GroupPartitionState(next, newOwner, failures.withoutCaughtUpStreams(next));
        return failedStreams().isEmpty() || Objects.equals(owner, newOwner)
                ? partition
                : partition.withoutHolds().withNextParkingEpoch();
    }

    public GroupPartitionState withoutHolds() {
        return mapFailedStreams(State.HELD, FailedStream::endHold);
    }

    /** Starts a parking epoch, which makes the owner read the partition from its checkpoint. */
    public GroupPartitionState withNextParkingEpoch() {
        return withFailures(failures.markPoisonSuspects(/* end= */ 0));
    }

    GroupPartitionState withFailures(PartitionFailures newFailures) {
        return new GroupPartitionState(next, owner, newFailures);
    }

    public GroupPartitionState movedTo(long acknowledged) {
        long newNext = Math.max(next, acknowledged);
        return new GroupPartitionState(newNext, owner, failures.clearSuspectsBefore(acknowledged));
    }
}
