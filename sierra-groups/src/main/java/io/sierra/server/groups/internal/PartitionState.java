package io.sierra.server.groups.internal;

import io.sierra.server.groups.Unacknowledged;
import io.sierra.server.groups.internal.FailedStream.State;
import java.util.Objects;
import java.util.SortedSet;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The assignment and checkpoint of one partition.
 *
 * @param next all events before this sequence are acknowledged, except those of failed or released
 *     streams
 * @param owner the member that reads the partition; null if unassigned
 */
public record PartitionState(long next, @Nullable UUID owner, PartitionFailures failures) {
    /** Creates the state of a partition without failed or released streams. */
    public PartitionState(long next, @Nullable UUID owner) {
        this(next, owner, PartitionFailures.NONE);
    }

    /**
     * Returns the first sequence that may be unacknowledged, counting failed or released streams.
     */
    public long firstOpen() {
        return failures.firstOpen(next);
    }

    /** Returns true if an event still has to be delivered or acknowledged. */
    public boolean isOpen(String stream, long sequence) {
        FailedStream failed = failed().find(stream);
        return sequence >= (failed == null ? next : failed.sequence());
    }

    public FailedStreams failed() {
        return failures.failed();
    }

    public FailedStream.Attempts attemptsOf(Unacknowledged.Event event) {
        FailedStream stream = failed().find(event.stream());
        if (stream == null) {
            return failures.attemptsOf(event);
        }
        return stream.sequence() == event.sequence()
                ? stream.attempts()
                : FailedStream.Attempts.NONE;
    }

    public PartitionState with(FailedStreams failed) {
        return with(failures.with(failed));
    }

    /** Changes the failed streams of one state. */
    public PartitionState changing(
            State state, Function<FailedStream, @Nullable FailedStream> change) {
        SortedSet<FailedStream> streams = failed().in(state);
        return streams.isEmpty() ? this : with(failed().changing(streams, change));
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
    PartitionState ownedBy(@Nullable UUID newOwner) {
        PartitionState partition =
                new PartitionState(next, newOwner, failures.withoutCaughtUp(next));
        return failed().isEmpty() || Objects.equals(owner, newOwner)
                ? partition
                : partition.withoutHolds().restarted();
    }

    public PartitionState withoutHolds() {
        return changing(State.HELD, FailedStream::withoutHold);
    }

    /** Starts a parking epoch, which makes the owner read the partition from its checkpoint. */
    public PartitionState restarted() {
        return with(failures.suspecting(/* end= */ 0));
    }

    PartitionState with(PartitionFailures newFailures) {
        return new PartitionState(next, owner, newFailures);
    }

    PartitionState movedTo(long acknowledged) {
        long newNext = Math.max(next, acknowledged);
        return new PartitionState(newNext, owner, failures.moved(acknowledged));
    }
}
