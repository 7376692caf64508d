package io.sierra.server.groups;

import io.sierra.server.groups.AsideStream.State;
import io.sierra.server.groups.Unacknowledged.Event;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * What a group has set aside in one partition, and what it suspects there.
 *
 * <p>An acknowledgement covers many events, so a member that ends with several does not tell which
 * one was to blame. All of them become suspects, which the next member gets one at a time. Only a
 * delivery that was a member's only open one counts against an event.
 *
 * <p>The position of the partition passes a stream that is set aside. To give the stream out again
 * the partition is read once more from the stream's sequence, and up to the position only for that
 * stream. So its events keep their order, and none of them is kept in memory.
 *
 * @param round number of the changes that a member has to know before it reads on. Each comes with
 *     a hand-over. Positions of an earlier round are worth nothing: they passed other streams
 * @param suspectsEnd exclusive end of the sequences that are given out one at a time; 0: none
 * @param blamed sequence of the event that {@code deliveries} are of
 * @param deliveries that have counted against it; 0 if no event is blamed
 */
public record SetAside(
        long round, long suspectsEnd, long blamed, int deliveries, List<AsideStream> streams) {
    /** A partition in which nothing has ever happened. */
    public static final SetAside NOTHING = new SetAside(0, 0, 0, 0, List.of());

    /** Most streams that a group sets aside: each of its states names them all. */
    public static final int MAX_STREAMS = 100;

    public SetAside {
        streams = List.copyOf(streams);
    }

    /** Sequence at which a member begins to read, given the position of the partition. */
    long start(long next) {
        return streams.stream()
                .filter(stream -> stream.state() == State.RETURNING)
                .mapToLong(AsideStream::sequence)
                .reduce(next, Math::min);
    }

    /** Sequence before which the events of all streams are acknowledged. */
    long firstOpen(long next) {
        return streams.stream().mapToLong(AsideStream::sequence).reduce(next, Math::min);
    }

    boolean has(String stream) {
        return streams.stream().anyMatch(known -> known.id().equals(stream));
    }

    /** Whether a stream waits for the partition to be handed over. */
    boolean isDue() {
        return streams.stream().anyMatch(stream -> stream.state() == State.DUE);
    }

    /** Deliveries that count against an event, if one more does. */
    int deliveriesWith(Event event) {
        return event.sequence() == blamed ? deliveries + 1 : 1;
    }

    /** Suspects the events before a sequence. */
    SetAside suspecting(long end) {
        return new SetAside(round + 1, Math.max(suspectsEnd, end), blamed, deliveries, streams);
    }

    /** Counts a delivery against an event. */
    SetAside blaming(Event event) {
        return new SetAside(round, suspectsEnd, event.sequence(), deliveriesWith(event), streams);
    }

    /** Sets an event aside with its stream. */
    SetAside with(Event event, long nowMillis) {
        List<AsideStream> more = new ArrayList<>(streams);
        more.removeIf(known -> known.id().equals(event.stream()));
        more.add(
                new AsideStream(
                        event.stream(),
                        event.version(),
                        event.sequence(),
                        nowMillis,
                        State.WAITING));
        return new SetAside(round, suspectsEnd, 0, 0, more);
    }

    /** Changes each stream. */
    SetAside withEach(UnaryOperator<AsideStream> change) {
        return new SetAside(
                round, suspectsEnd, blamed, deliveries, streams.stream().map(change).toList());
    }

    /** Begins to give out the streams that are due, as no member reads the partition now. */
    SetAside handedOver(long next) {
        if (!isDue()) {
            return this;
        }
        List<AsideStream> left =
                streams.stream()
                        .map(one ->
                                one.state() == State.DUE
                                        ? one.with(State.RETURNING, one.sequence())
                                        : one)
                        .filter(one -> one.isWaiting() || one.sequence() < next)
                        .toList();
        return new SetAside(round + 1, suspectsEnd, blamed, deliveries, left);
    }

    /**
     * Notes a member's progress, and forgets the streams that have caught up.
     *
     * @param acknowledged exclusive end of what the member has read and acknowledged
     * @param next position of the partition, which is not before that
     */
    SetAside moved(long acknowledged, long next) {
        List<AsideStream> left = new ArrayList<>();
        for (AsideStream stream : streams) {
            if (stream.state() != State.RETURNING) {
                left.add(stream);
            } else if (acknowledged < next) {
                left.add(stream.with(State.RETURNING, Math.max(stream.sequence(), acknowledged)));
            }
        }
        boolean isCleared = acknowledged > blamed;
        return new SetAside(
                round,
                acknowledged < suspectsEnd ? suspectsEnd : 0,
                isCleared ? 0 : blamed,
                isCleared ? 0 : deliveries,
                left);
    }
}
