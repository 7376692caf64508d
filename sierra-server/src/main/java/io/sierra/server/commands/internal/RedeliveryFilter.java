package io.sierra.server.commands.internal;

import static io.sierra.storage.read.internal.EventViews.streamIdBytesOf;

import io.sierra.server.groups.AsideStream;
import io.sierra.server.groups.Group.Share;
import io.sierra.server.groups.internal.Receipt;
import io.sierra.storage.read.EventView;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;

/**
 * Selects the events to deliver when a consumer group rereads a partition to skip or retry parked
 * streams (see {@link io.sierra.server.groups.SetAside}).
 *
 * @param next the first sequence to deliver for streams that are not parked
 * @param suspectsEnd events before this sequence may be poison, and are delivered one at a time
 * @param firstSequences the first sequence to deliver for each parked stream, by stream id
 * @param parking see {@link Receipt#parking}
 */
public record RedeliveryFilter(
        long round, long next, long suspectsEnd, Map<String, Long> firstSequences, long parking) {
    /** Delivers all events, as many at a time as the window allows. */
    static final RedeliveryFilter PLAIN = new RedeliveryFilter(0, 0, 0, Map.of(), 0);

    static RedeliveryFilter of(Share share) {
        Map<String, Long> firstSequences = new HashMap<>();
        for (AsideStream stream : share.aside().streams()) {
            boolean isRetried = stream.state() == AsideStream.State.RETURNING;
            firstSequences.put(stream.id(), isRetried ? stream.sequence() : Long.MAX_VALUE);
        }
        return new RedeliveryFilter(
                share.aside().round(),
                share.next(),
                share.aside().suspectsEnd(),
                firstSequences,
                Receipt.parkingOf(share.aside()));
    }

    /** Returns true if both filters are of one epoch, and withhold the same streams. */
    boolean repeats(RedeliveryFilter other) {
        return round == other.round
                && Receipt.withheldIn(parking) == Receipt.withheldIn(other.parking);
    }

    public boolean shouldDeliver(EventView event) {
        if (firstSequences.isEmpty()) {
            return event.partitionSequence() >= next;
        }
        String stream = new String(streamIdBytesOf(event), StandardCharsets.UTF_8);
        return event.partitionSequence() >= firstSequences.getOrDefault(stream, next);
    }
}
