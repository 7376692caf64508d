package io.sierra.server.resp;

import io.sierra.server.text.JsonDocument;
import io.sierra.server.text.Utf8;
import io.sierra.storage.read.EventView;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Losslessly encodes the fields of a Redis Streams entry as the payload of an event named {@value
 * #EVENT_NAME}. Fields are passed as a list of alternating names and values.
 *
 * <p>The payload is a JSON object (see {@link JsonFieldCodec}). If a name is duplicated or a name
 * or value is not UTF-8, the payload is instead the byte 1, followed by each name and value with a
 * 4-byte big-endian length prefix.
 */
public final class EntryFields {
    public static final String EVENT_NAME = "$entry";

    private static final byte[] NAME = EVENT_NAME.getBytes(StandardCharsets.US_ASCII);
    private static final byte BINARY = 1;

    /** Up to this many names are checked for duplicates pairwise; more names use a hash set. */
    private static final int FEW_NAMES = 16;

    private EntryFields() {}

    /** Returns {@value #EVENT_NAME} in UTF-8. The caller must not modify the array. */
    public static byte[] eventName() {
        return NAME;
    }

    /** Returns true if the event was stored as {@value #EVENT_NAME}, even if it is now erased. */
    public static boolean isEntry(EventView event) {
        return (event.isErased() || event.nameLengthBytes() == NAME.length)
                && Arrays.equals(event.storedName(), NAME);
    }

    /** Returns an event's fields, or null if the event is not a valid entry or has metadata. */
    static @Nullable List<byte[]> of(EventView event) {
        if (!isEntry(event) || event.metadataLengthBytes() > 0) {
            return null;
        }
        byte[] payload = new byte[event.payloadLengthBytes()];
        event.copyPayload(payload, 0);
        return decode(payload);
    }

    public static byte[] encode(List<byte[]> fields) {
        assert !fields.isEmpty() && fields.size() % 2 == 0 : fields.size();
        boolean isText = true;
        for (int i = 0; i < fields.size() && isText; i++) {
            isText = Utf8.isValid(fields.get(i));
        }
        return isText && !repeatsName(fields)
                ? JsonFieldCodec.write(fields, new JsonDocument())
                : binary(fields);
    }

    /** Decodes the fields of a payload, or returns null if it is in neither format. */
    static @Nullable List<byte[]> decode(byte[] payload) {
        if (payload.length > 0 && payload[0] == BINARY) {
            return fromBinary(ByteBuffer.wrap(payload).position(1));
        }
        return Utf8.isValid(payload) ? JsonFieldCodec.read(payload, new JsonDocument()) : null;
    }

    private static boolean repeatsName(List<byte[]> fields) {
        if (fields.size() > 2 * FEW_NAMES) {
            Set<ByteBuffer> names = new HashSet<>();
            for (int i = 0; i < fields.size(); i += 2) {
                names.add(ByteBuffer.wrap(fields.get(i)));
            }
            return 2 * names.size() < fields.size();
        }
        for (int i = 2; i < fields.size(); i += 2) {
            for (int earlier = 0; earlier < i; earlier += 2) {
                if (Arrays.equals(fields.get(earlier), fields.get(i))) {
                    return true;
                }
            }
        }
        return false;
    }

    private static byte[] binary(List<byte[]> fields) {
        int length = 1;
        for (byte[] field : fields) {
            length = Math.addExact(length, Integer.BYTES + field.length);
        }
        byte[] payload = new byte[length];
        ByteBuffer out = ByteBuffer.wrap(payload).put(BINARY);
        for (byte[] field : fields) {
            out.putInt(field.length).put(field);
        }
        return payload;
    }

    private static @Nullable List<byte[]> fromBinary(ByteBuffer in) {
        List<byte[]> fields = new ArrayList<>();
        while (in.hasRemaining()) {
            int length = in.remaining() < Integer.BYTES ? -1 : in.getInt();
            if (length < 0 || length > in.remaining()) {
                return null;
            }
            byte[] field = new byte[length];
            in.get(field);
            fields.add(field);
        }
        return fields.isEmpty() || fields.size() % 2 != 0 ? null : fields;
    }
}
