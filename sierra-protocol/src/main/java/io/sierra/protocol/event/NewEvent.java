package io.sierra.protocol.event;

import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;
import org.jspecify.annotations.Nullable;

/**
 * An event to be appended, as supplied by the client.
 *
 * @param name UTF-8, 0 to 255 bytes
 * @param id null to let the server generate the event id
 * @param timestampMillis since the Unix epoch, {@link #NOW}, or an {@link OrderedTime}
 * @param payload empty if there is none
 * @param metadata empty if there is none
 */
public record NewEvent(
        StreamId streamId,
        byte[] name,
        @Nullable EventId id,
        ExpectedVersion expectedVersion,
        long timestampMillis,
        byte[] payload,
        byte[] metadata) {
    /** Timestamp value that stands for the server's clock at the time of the append. */
    public static final long NOW = -1;

    public static final int MAX_NAME_LENGTH_BYTES = 255;
}
