package io.sierra.server.groups;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Events that a member was sent and has not acknowledged.
 *
 * @param ends exclusive ends of their sequences, by the id of each partition that has some
 * @param only the event, if there is just one; else null
 */
public record Unacknowledged(Map<Integer, Long> ends, @Nullable Event only) {
    /** No events. */
    public static final Unacknowledged NONE = new Unacknowledged(Map.of(), null);

    /** The place of an event in its partition and in its stream. */
    public record Event(int partitionId, long sequence, String stream, long version) {}
}
