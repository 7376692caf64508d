package io.sierra.client;

import io.sierra.client.internal.Utf8;
import io.sierra.client.internal.request.EventIdDeriver;
import java.nio.ByteBuffer;
import java.util.UUID;

/**
 * An idempotency key for a command. Event ids are derived from the key, so the server stores the
 * command's events only once, however often the command is retried.
 */
public record CommandId(UUID id) {
    /** Derives an id from a key that is the same for all retries, such as a request id. */
    public static CommandId of(String requestKey) {
        ByteBuffer digest = ByteBuffer.wrap(EventIdDeriver.sha256(Utf8.bytes(requestKey)));
        return new CommandId(new UUID(digest.getLong(), digest.getLong()));
    }

    /** Derives a deterministic id for the command that the named reaction sends for an event. */
    public static CommandId causedBy(String reaction, Recorded<?> event) {
        return of(reaction + '\0' + event.id());
    }
}
