package io.sierra.consumers.groups.state;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The events that were delivered to a consumer group member and that it has not yet acknowledged.
 *
 * @param ends the exclusive end sequence of these events, by partition id
 * @param only the event, if there is exactly one; otherwise null
 */
public record UnacknowledgedEvents(Map<Integer, Long> ends, @Nullable Event only) {
    public static final UnacknowledgedEvents NONE = new UnacknowledgedEvents(Map.of(), null);

    public record Event(int partitionId, long sequence, String stream, long version) {}
}
