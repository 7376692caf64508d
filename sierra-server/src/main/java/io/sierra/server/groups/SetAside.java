package io.sierra.server.groups;

import io.sierra.protocol.internal.Internal;
import io.sierra.server.groups.Unacknowledged.Event;
import io.sierra.server.groups.internal.FailedStream;
import io.sierra.server.groups.internal.FailedStream.State;
import io.sierra.server.groups.internal.FailedStreams;
import java.util.AbstractList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;

/**
 * The parked streams and suspected poison events of a consumer group in one partition.
 *
 * <p>An acknowledgement covers many events, so when a member ends with several unacknowledged
 * events, the cause is unknown. All of them become suspects, which the next member receives one at
 * a time. A failed delivery counts against an event only if it was the member's only unacknowledged
 * event.
 *
 * <p>The partition's checkpoint advances past a {@link FailedStream}, which has its own cursor.
 *
 * @param round the parking epoch, raised by each change that restarts the partition's reader.
 *     Checkpoints of an earlier epoch are ignored, because they skipped different streams
 * @param suspectsEnd events before this sequence are delivered one at a time; 0 for none
 * @param blamed the sequence of the event to which {@code deliveries} refers
 * @param deliveries the failed deliveries of that event; 0 if no event is blamed
 * @param streams a deprecated view of the failed streams
 */
@SuppressWarnings("deprecation")
public record SetAside(
        long round, long suspectsEnd, long blamed, int deliveries, List<AsideStream> streams) {
    /** The state of a partition that has never had a suspect or a parked stream. */
    public static final SetAside NOTHING = new SetAside(0, 0, 0, 0, List.of());

    /** A group's limit of failed streams while the cluster has a node before release 0.7.0. */
    public static final int MAX_STREAMS = 100;

    public SetAside {
        if (!(streams instanceof View)) {
            FailedStreams failed = FailedStreams.NONE;
            for (AsideStream stream : streams) {
                failed = failed.with(stream.toFailedStream());
            }
            streams = new View(failed);
        }
    }

    /** Lets the released record component carry the failed streams. */
    private static final class View extends AbstractList<AsideStream> {
        private final FailedStreams failed;

        View(FailedStreams failed) {
            this.failed = failed;
        }

        @Override
        public Iterator<AsideStream> iterator() {
            return copy().iterator();
        }

        @Override
        public AsideStream get(int index) {
            return copy().get(index);
        }

        @Override
        public int size() {
            return failed.size();
        }

        private List<AsideStream> copy() {
            return failed.all().stream()
                    .sorted(FailedStream.OLDEST_FIRST)
                    .map(AsideStream::of)
                    .toList();
        }
    }

    @Internal
    public FailedStreams failed() {
        return ((View) streams).failed;
    }

    SetAside with(FailedStreams failed) {
        return new SetAside(round, suspectsEnd, blamed, deliveries, new View(failed));
    }

    /** Returns the sequence before which all events are acknowledged, even in failed streams. */
    long firstOpen(long next) {
        return failed().all().stream().mapToLong(FailedStream::sequence).reduce(next, Math::min);
    }

    /** Returns true if the blamed event was rejected, which unlike a crash leaves no suspects. */
    boolean blamesRejection() {
        return suspectsEnd <= blamed;
    }

    /** Returns the event's number of failed deliveries after one more failure. */
    int deliveriesWith(Event event) {
        return event.sequence() == blamed ? deliveries + 1 : 1;
    }

    /** Marks the events before sequence {@code end} as suspected poison events. */
    SetAside suspecting(long end) {
        return new SetAside(round + 1, Math.max(suspectsEnd, end), blamed, deliveries, streams);
    }

    /** Counts a failed delivery against an event; see {@link RedeliveryBackoff}. */
    SetAside blaming(Event event, long retryAtMillis) {
        return new SetAside(
                Math.max(round, retryAtMillis),
                suspectsEnd,
                event.sequence(),
                deliveriesWith(event),
                streams);
    }

    /** Parks the blamed event and the rest of its stream. */
    SetAside with(Event event, long nowMillis) {
        var attempts =
                new FailedStream.Attempts(
                        /* rejections= */ 0,
                        deliveriesWith(event),
                        event.sequence() + 1,
                        /* reason= */ null);
        var parked =
                new FailedStream(
                        event.stream(),
                        event.version(),
                        event.sequence(),
                        nowMillis,
                        State.PARKED,
                        /* dueMillis= */ 0,
                        attempts);
        return new SetAside(round, suspectsEnd, 0, 0, new View(failed().with(parked)));
    }

    /** Removes the streams that have caught up. Call only while no member reads the partition. */
    SetAside withoutCaughtUp(long next) {
        return with(
                failed().changing(
                                failed().in(State.RESUMING),
                                stream -> stream.sequence() < next ? stream : null));
    }

    /** Clears the suspects before an acknowledged sequence. */
    SetAside moved(long acknowledged) {
        boolean isCleared = acknowledged > blamed;
        return new SetAside(
                round,
                acknowledged < suspectsEnd ? suspectsEnd : 0,
                isCleared ? 0 : blamed,
                isCleared ? 0 : deliveries,
                streams);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof SetAside that
                && round == that.round
                && suspectsEnd == that.suspectsEnd
                && blamed == that.blamed
                && deliveries == that.deliveries
                && failed().equals(that.failed());
    }

    @Override
    public int hashCode() {
        return Objects.hash(round, suspectsEnd, blamed, deliveries, failed());
    }
}
