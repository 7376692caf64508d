package io.sierra.client;

import io.sierra.client.internal.Text;
import io.sierra.client.internal.request.EventIds;
import java.nio.ByteBuffer;
import java.util.UUID;

/**
 * Identifies one intention. Event ids are derived from it, so the command is carried out once,
 * however often it is sent.
 */
public record CommandId(UUID id) {
    /** Derives an id from text that repeated requests share, such as an idempotency key. */
    public static CommandId of(String requestKey) {
        ByteBuffer digest = ByteBuffer.wrap(EventIds.sha256(Text.bytes(requestKey)));
        return new CommandId(new UUID(digest.getLong(), digest.getLong()));
    }

    /** The id of the command that a reaction of this name sends for an event; always the same. */
    public static CommandId causedBy(String reaction, Recorded<?> event) {
        return of(reaction + '\0' + event.id());
    }
}
