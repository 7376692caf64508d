package io.sierra.client;

import io.sierra.client.internal.Utf8;
import io.sierra.client.internal.codec.JsonSyntax;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Converts the result of a request to and from the JSON text in its {@link Receipt}. */
final class ResultFormat<T extends @Nullable Object> {
    private static final String NULL = "null";

    private final Class<? extends T> type;

    /** Null for raw events, whose result is the JSON text in UTF-8. */
    private final @Nullable Codec codec;

    ResultFormat(EventTypes<?> types, Class<? extends T> type) {
        this.type = type;
        this.codec = types instanceof RawEventTypes ? null : types.codec();
        if (codec == null && !type.equals(byte[].class) && !type.equals(Void.class)) {
            throw new IllegalArgumentException(
                    "raw events have no codec for a result: pass byte[].class, and return JSON");
        }
    }

    String encode(T result) {
        if (result == null) {
            return NULL;
        }
        byte[] bytes = codec == null ? (byte[]) result : codec.encode(result);
        String json = Utf8.of(bytes);
        if (!Arrays.equals(Utf8.bytes(json), bytes) || !JsonSyntax.isValid(json)) {
            throw new IllegalArgumentException("the serialized result is not JSON in UTF-8");
        }
        return json.strip();
    }

    @SuppressWarnings("NullAway") // a stored null is a valid result of every class
    T decode(String json) {
        if (json.equals(NULL) || type.equals(Void.class)) {
            return null;
        }
        return codec == null ? type.cast(Utf8.bytes(json)) : codec.decode(Utf8.bytes(json), type);
    }
}
