package io.sierra.protocol.event;

import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * An event to be appended, as supplied by the client.
 *
 * @param name UTF-8, 0 to 255 bytes
 * @param id null to let the server generate the event id
 * @param timestampMillis since the Unix epoch, {@link #NOW}, or an {@link MonotonicTimestamp}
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

    /** Creates an event with a generated id, the current time, any version and no metadata. */
    public static NewEvent of(String stream, String name, byte[] payload) {
        return new NewEvent(
                StreamId.of(stream),
                name.getBytes(StandardCharsets.UTF_8),
                /* id= */ null,
                ExpectedVersion.any(),
                NOW,
                payload,
                new byte[0]);
    }

    /** Like {@link #of(String, String, byte[])}, with a payload that is stored as UTF-8. */
    public static NewEvent of(String stream, String name, String payload) {
        return of(stream, name, payload.getBytes(StandardCharsets.UTF_8));
    }

    /** Returns a copy that is appended only if its stream has the expected version. */
    public NewEvent expecting(ExpectedVersion expected) {
        return new NewEvent(streamId, name, id, expected, timestampMillis, payload, metadata);
    }
}
