package io.sierra.server.retention.internal;

import io.sierra.protocol.id.StreamId;
import java.util.List;
import java.util.OptionalLong;

/**
 * The effect that a change of a retention policy would have on the existing events.
 *
 * @param matched streams to which the change applies
 * @param streams those of them that would lose events
 * @param events that would be deleted: by {@code DAYS} all of them, once they are old enough
 * @param oldestMillis earliest time of the first deleted event of a stream
 * @param newestMillis latest time of the last deleted event of a stream
 * @param sample the first few streams that would lose events
 * @param isComplete false if the numbers and times cover only a part of the streams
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
