package io.sierra.server.groups;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The events that were sent to a group member and are not acknowledged.
 *
 * @param ends the exclusive end sequence of these events, by partition id
 * @param only the event, if there is exactly one; otherwise null
 */
public record Unacknowledged(Map<Integer, Long> ends, @Nullable Event only) {
    public static final Unacknowledged NONE = new Unacknowledged(Map.of(), null);

    public record Event(int partitionId, long sequence, String stream, long version) {}
}
