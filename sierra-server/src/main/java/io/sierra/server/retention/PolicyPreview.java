package io.sierra.server.retention;

import io.sierra.protocol.id.StreamId;
import java.util.List;
import java.util.OptionalLong;

/**
 * The effect that a change of a retention policy would have on the existing events.
 *
 * @param matched the number of streams to which the change applies
 * @param streams the number of matched streams that would lose events
 * @param events the number of events that would be deleted; for {@code DAYS} and {@code IDLE}, all
 *     events, once old enough
 * @param oldestMillis earliest timestamp among each stream's first deleted event
 * @param newestMillis latest timestamp among each stream's last deleted event
 * @param sample the first few streams that would lose events
 * @param isComplete false if the numbers and timestamps cover only some of the streams
 */
public record PolicyPreview(
        long matched,
        long streams,
        long events,
        OptionalLong oldestMillis,
        OptionalLong newestMillis,
        List<StreamId> sample,
        boolean isComplete) {
    public PolicyPreview {
        sample = List.copyOf(sample);
    }
}
