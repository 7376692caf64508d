package io.sierra.server.groups;

import io.sierra.server.groups.AsideStream.State;
import io.sierra.server.groups.Unacknowledged.Event;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The parked streams and suspected poison events of a consumer group in one partition.
 *
 * <p>An acknowledgement covers many events, so when a member ends with several unacknowledged
 * events, the cause is unknown. All of them become suspects, which the next member receives one at
 * a time. A failed delivery counts against an event only if it was the member's only unacknowledged
 * event.
 *
 * <p>The partition's checkpoint advances past a parked stream. To redeliver the stream, the
 * partition is reread from the stream's sequence, delivering only that stream up to the checkpoint.
 * The stream's events thus keep their order, and none is held in memory.
 *
 * @param round the parking epoch, raised by each change that requires a handover. Checkpoints of an
 *     earlier epoch are ignored, because they skipped different streams
 * @param suspectsEnd events before this sequence are delivered one at a time; 0 for none
 * @param blamed the sequence of the event to which {@code deliveries} refers
 * @param deliveries the failed deliveries of that event; 0 if no event is blamed
 */
public record SetAside(
        long round, long suspectsEnd, long blamed, int deliveries, List<AsideStream> streams) {
    /** The state of a partition that has never had a suspect or a parked stream. */
    public static final SetAside NOTHING = new SetAside(0, 0, 0, 0, List.of());

    /** Maximum number of parked streams per group, because every stored state lists them all. */
    public static final int MAX_STREAMS = 100;

    public SetAside {
        streams = List.copyOf(streams);
    }

    /** Returns the sequence at which a member starts to read, given the partition's checkpoint. */
    long start(long next) {
        return streams.stream()
                .filter(stream -> stream.state() == State.RETURNING)
                .mapToLong(AsideStream::sequence)
                .reduce(next, Math::min);
    }

    /** Returns the sequence before which all events are acknowledged, even in parked streams. */
    long firstOpen(long next) {
        return streams.stream().mapToLong(AsideStream::sequence).reduce(next, Math::min);
    }

    boolean withholds(String stream) {
        return streams.stream()
                .anyMatch(known -> known.id().equals(stream) && known.state() != State.RETURNING);
    }

    @Nullable AsideStream find(String stream) {
        return streams.stream().filter(known -> known.id().equals(stream)).findAny().orElse(null);
    }

    /** Returns true if the blamed event was rejected, which unlike a crash leaves no suspects. */
    boolean blamesRejection() {
        return suspectsEnd <= blamed;
    }

    /** Returns true if a stream's redelivery is waiting for the partition to be handed over. */
    boolean isDue() {
        return streams.stream().anyMatch(stream -> stream.state() == State.DUE);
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

    /** Parks an event and the rest of its stream. */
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

    SetAside withEach(UnaryOperator<AsideStream> change) {
        return new SetAside(
                round, suspectsEnd, blamed, deliveries, streams.stream().map(change).toList());
    }

    /** Starts the requested redeliveries. Called while no member reads the partition. */
    SetAside handedOver(long next) {
        if (!isDue()) {
            return this;
        }
        List<AsideStream> left =
                streams.stream()
                        .map(parked ->
                                parked.state() == State.DUE
                                        ? parked.with(State.RETURNING, parked.sequence())
                                        : parked)
                        .filter(parked -> parked.isWaiting() || parked.sequence() < next)
                        .toList();
        return new SetAside(round + 1, suspectsEnd, blamed, deliveries, left);
    }

    /**
     * Records a member's progress, and removes the redelivered streams that have caught up.
     *
     * @param acknowledged exclusive end of the sequences that the member has acknowledged
     * @param next the partition's checkpoint; at least {@code acknowledged}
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
