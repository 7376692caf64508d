package io.sierra.client;

/** Serializes events and snapshots. See {@link JacksonCodec} and {@link Jackson3Codec} for JSON. */
public interface Codec {
    /** Serializes an event or a snapshot state to the payload that is stored. */
    byte[] encode(Object value);

    /**
     * Deserializes a payload written by {@link #encode}. Must ignore fields that {@code type}
     * lacks, because a newer release of the application may have written them.
     */
    <T> T decode(byte[] bytes, Class<T> type);
}
