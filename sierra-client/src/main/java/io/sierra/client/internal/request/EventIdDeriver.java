package io.sierra.client.internal.request;

import io.sierra.client.internal.Utf8;
import io.sierra.protocol.id.EventId;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.UUID;

/** Derives event ids from a command id, so that the server can deduplicate a retried command. */
public final class EventIdDeriver {
    private EventIdDeriver() {}

    /** Returns the id of the event at {@code index} among the events of a command. */
    public static UUID derive(UUID commandId, String stream, int keyHash, int index) {
        byte[] name = Utf8.bytes(stream);
        ByteBuffer source = ByteBuffer.allocate(2 * Long.BYTES + Integer.BYTES + name.length);
        source.putLong(commandId.getMostSignificantBits())
                .putLong(commandId.getLeastSignificantBits());
        source.putInt(index).put(name);
        return EventId.derive(sha256(source.array()), keyHash).toUuid();
    }

    /** Returns true if an id has the UUID version of derived ids. Random ids have another one. */
    public static boolean isDerived(UUID eventId) {
        return eventId.version() == 8;
    }

    public static byte[] sha256(byte[] text) {
        try {
            return MessageDigest.getInstance("SHA-256").digest(text);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this JVM does not provide SHA-256", e);
        }
    }
}
