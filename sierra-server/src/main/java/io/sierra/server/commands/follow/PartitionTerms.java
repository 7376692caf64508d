package io.sierra.server.commands.follow;

import io.sierra.server.groups.AsideStream;
import io.sierra.server.groups.Group.Share;
import io.sierra.storage.read.EventView;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;

/**
 * Which events of a partition a member gets in one round of {@link
 * io.sierra.server.groups.SetAside}.
 *
 * @param next sequence from which on the streams that are not set aside are given out
 * @param suspectsEnd exclusive end of the sequences that are given out one at a time
 * @param firstSequences the same as {@code next} for each stream that is set aside, by its id
 */
record PartitionTerms(long round, long next, long suspectsEnd, Map<String, Long> firstSequences) {
    /** All events, as many at a time as the window allows. */
    static final PartitionTerms PLAIN = new PartitionTerms(0, 0, 0, Map.of());

    static PartitionTerms of(Share share) {
        Map<String, Long> firstSequences = new HashMap<>();
        for (AsideStream stream : share.aside().streams()) {
            boolean isGivenOut = stream.state() == AsideStream.State.RETURNING;
            firstSequences.put(stream.id(), isGivenOut ? stream.sequence() : Long.MAX_VALUE);
        }
        return new PartitionTerms(
                share.aside().round(), share.next(), share.aside().suspectsEnd(), firstSequences);
    }

    boolean givesOut(EventView event) {
        if (firstSequences.isEmpty()) {
            return event.partitionSequence() >= next;
        }
        byte[] id = new byte[event.streamIdLengthBytes()];
        event.copyStreamId(id, 0);
        String stream = new String(id, StandardCharsets.UTF_8);
        return event.partitionSequence() >= firstSequences.getOrDefault(stream, next);
    }
}
