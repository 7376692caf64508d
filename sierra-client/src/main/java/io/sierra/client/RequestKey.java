package io.sierra.client;

import io.sierra.client.internal.Utf8;
import io.sierra.client.internal.request.EventIdDeriver;
import io.sierra.protocol.id.StreamId;
import java.util.HexFormat;
import java.util.Objects;

/**
 * Identifies a request for {@link TypedEvents#execute}. The clients of all languages recognize the
 * same key and fingerprint. Immutable.
 */
public final class RequestKey {
    private final String stream;
    private final String digest;

    private RequestKey(String stream, String digest) {
        this.stream = stream;
        this.digest = digest;
    }

    /** Like {@link #of(String, byte[])}, with the UTF-8 bytes of the fingerprint. */
    public static RequestKey of(String key, String fingerprint) {
        return of(key, Utf8.bytes(required(fingerprint)));
    }

    /**
     * Creates a key.
     *
     * @param key the stream for the request's receipt, with the tag of the decision's streams, such
     *     as <code>request:{ada}:7f3a</code>
     * @param fingerprint the content of the request, such as its path and body, which a repetition
     *     must match
     * @throws IllegalArgumentException if {@code key} is not a valid stream id
     */
    public static RequestKey of(String key, byte[] fingerprint) {
        var unused = StreamId.of(key);
        return new RequestKey(
                key, HexFormat.of().formatHex(EventIdDeriver.sha256(required(fingerprint))));
    }

    private static <T> T required(T fingerprint) {
        return Objects.requireNonNull(
                fingerprint, "a key needs a fingerprint: pass the request's path and body");
    }

    /** Returns the stream of the request's receipt. */
    public String stream() {
        return stream;
    }

    /** Returns the hexadecimal SHA-256 of the fingerprint. */
    String digest() {
        return digest;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof RequestKey that
                && stream.equals(that.stream)
                && digest.equals(that.digest);
    }

    @Override
    public int hashCode() {
        return Objects.hash(stream, digest);
    }

    @Override
    public String toString() {
        return stream;
    }
}
