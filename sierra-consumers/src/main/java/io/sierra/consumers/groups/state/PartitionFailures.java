package io.sierra.consumers.groups.state;

import io.sierra.consumers.groups.state.FailedStream.Attempts;
import io.sierra.consumers.groups.state.FailedStream.State;
import io.sierra.consumers.groups.state.UnacknowledgedEvents.Event;
import java.util.List;

/**
 * What a consumer group knows about processing failures in one partition: the streams that it has
 * parked (dead-lettered) or is retrying, and the events that it suspects of crashing their consumer
 * (poison events).
 *
 * <p>An acknowledgement covers many events, so when a member ends with several unacknowledged
 * events, the cause is unknown. All of them become suspects, which the next member receives one at
 * a time. A failed delivery counts against an event only if it was the member's only unacknowledged
 * event.
 *
 * <p>The partition's checkpoint advances past a {@link FailedStream}, which has its own cursor.
 *
 * @param epoch the parking epoch, raised by each change that restarts the partition's reader.
 *     Checkpoints of an earlier epoch are ignored, because they skipped different streams
 * @param suspectsEnd events before this sequence are delivered one at a time; 0 for none
 * @param blamed the sequence of the event to which {@code deliveries} refers
 * @param deliveries the failed deliveries of that event; 0 if no event is blamed
 * @see FailureEpochs
 */
public record PartitionFailures(
        long epoch, long suspectsEnd, long blamed, int deliveries, FailedStreams failed) {
    /** The state of a partition that has never had a suspect or a parked stream. */
    public static final PartitionFailures NONE =
            new PartitionFailures(0, 0, 0, 0, FailedStreams.NONE);

    /** Returns a state without suspects. */
    public static PartitionFailures of(long epoch, FailedStreams failed) {
        return new PartitionFailures(
                epoch, /* suspectsEnd= */ 0, /* blamed= */ 0, /* deliveries= */ 0, failed);
    }

    /** Returns the time of the blamed event's next delivery. */
    public long retryAtMillis() {
        return FailureEpochs.millisOf(epoch);
    }

    public PartitionFailures withFailedStreams(FailedStreams streams) {
        return new PartitionFailures(epoch, suspectsEnd, blamed, deliveries, streams);
    }

    /** Returns the sequence before which all events are acknowledged, even in failed streams. */
    public long firstUnacknowledgedSequence(long next) {
        return failed.all().stream().mapToLong(FailedStream::sequence).reduce(next, Math::min);
    }

    /**
     * Returns true if the blamed event was rejected, and false if its member crashed. A crash makes
     * the event a suspect, whereas a rejection does not.
     */
    public boolean wasLastFailureRejection() {
        return suspectsEnd <= blamed;
    }

    /** Returns the event's number of failed deliveries after one more failure. */
    public int failureCountIncluding(Event event) {
        return event.sequence() == blamed ? deliveries + 1 : 1;
    }

    /** Marks the events before sequence {@code end} as suspected poison events. */
    public PartitionFailures markPoisonSuspects(long end) {
        // The deliveries of a suspect count as crashes. If a rejected event becomes a suspect, its
        // count restarts, so that its rejections do not count toward the delivery limit.
        int kept = wasLastFailureRejection() && end > blamed ? 0 : deliveries;
        return new PartitionFailures(epoch + 1, Math.max(suspectsEnd, end), blamed, kept, failed);
    }

    /** Returns the earlier attempts of an event whose stream has no cursor of its own. */
    public Attempts attemptsOf(Event event) {
        int earlier = event.sequence() == blamed ? deliveries : 0;
        if (event.sequence() < suspectsEnd) {
            return Attempts.withoutRejection(earlier, event.sequence() + 1);
        }
        return new Attempts(
                earlier,
                /* uncounted= */ earlier,
                /* crashes= */ 0,
                /* suspectsEnd= */ 0,
                /* reason= */ null);
    }

    /** Counts a failed delivery against an event; see {@link RedeliveryBackoff}. */
    public PartitionFailures recordFailure(Event event, long retryAtMillis) {
        return new PartitionFailures(
                FailureEpochs.epochAtLeast(retryAtMillis, epoch),
                suspectsEnd,
                event.sequence(),
                failureCountIncluding(event),
                failed);
    }

    /** Parks the blamed event and the rest of its stream. */
    public PartitionFailures park(Event event, long nowMillis) {
        var attempts =
                Attempts.withoutRejection(failureCountIncluding(event), event.sequence() + 1);
        var parked =
                new FailedStream(
                        event.stream(),
                        event.version(),
                        event.sequence(),
                        FailureEpochs.initialEpoch(nowMillis),
                        State.PARKED,
                        /* dueMillis= */ 0,
                        attempts);
        return new PartitionFailures(epoch, suspectsEnd, 0, 0, failed.withStream(parked));
    }

    /** Removes the streams that have caught up. Call only while no member reads the partition. */
    public PartitionFailures withoutCaughtUpStreams(long next) {
        FailedStreams left = failed;
        for (State state : List.of(State.RESUMING, State.RELEASED)) {
            left =
                    left.mapStreams(
                            left.inState(state),
                            stream -> stream.sequence() < next ? stream : null);
        }
        return withFailedStreams(left);
    }

    /** Clears the suspects before an acknowledged sequence. */
    public PartitionFailures clearSuspectsBefore(long acknowledged) {
        boolean isCleared = acknowledged > blamed;
        return new PartitionFailures(
                epoch,
                acknowledged < suspectsEnd ? suspectsEnd : 0,
                isCleared ? 0 : blamed,
                isCleared ? 0 : deliveries,
                failed);
    }
}
