package io.sierra.storage.erase;

import io.sierra.protocol.id.StreamId;

/**
 * Reads a receipt: the event in which a client stores the result of a request, after the request's
 * other events. Only the payload tells a receipt from an application's event with the same name.
 */
public final class ReceiptPayload {
    public static final String EVENT_NAME = "RequestCompleted";

    private ReceiptPayload() {}

    /** Returns the last version that the request appended to a stream, or -1 if there is none. */
    public static long lastVersionOf(StreamId stream, byte[] payload) {
        String version = JsonFieldReader.ofMember(payload, "versions").get(stream.toString());
        try {
            return version == null ? -1 : Long.parseLong(version);
        } catch (NumberFormatException _) {
            return -1;
        }
    }
}
