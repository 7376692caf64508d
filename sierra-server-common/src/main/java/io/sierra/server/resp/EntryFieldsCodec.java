package io.sierra.server.resp;

import static io.sierra.storage.read.EventFieldCopier.payloadOf;

import io.sierra.server.text.Utf8;
import io.sierra.storage.read.EventView;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Losslessly encodes the fields of a Redis Streams entry as the payload of an event named {@value
 * #EVENT_NAME}. Fields are passed as a list of alternating names and values.
 *
 * <p>The payload is a JSON object (see {@link JsonFieldCodec}). If a name is duplicated, a name or
 * value is not UTF-8, or escapes would inflate the object, the payload is instead the byte 1,
 * followed by each name and value with a 4-byte big-endian length prefix.
 */
public final class EntryFieldsCodec {
    public static final String EVENT_NAME = "$entry";

    private static final byte[] NAME = EVENT_NAME.getBytes(StandardCharsets.US_ASCII);

    /** Escapes may add this much to a JSON payload, or a quarter of its size if that is more. */
    private static final int ALLOWED_ESCAPE_BYTES = 64 << 10;

    private static final int ESCAPE_DIVISOR = 4;

    /** Larger payloads are never decoded on the heap. */
    private static final int MAX_COPIED_BYTES = 256 << 10;

    /** Up to this many names are checked for duplicates pairwise; more names use a hash set. */
    private static final int FEW_NAMES = 16;

    private EntryFieldsCodec() {}

    /** Returns {@value #EVENT_NAME} in UTF-8. The caller must not modify the array. */
    public static byte[] eventName() {
        return NAME;
    }

    /** Returns true if the event was stored as {@value #EVENT_NAME}, even if it is now erased. */
    public static boolean isEntry(EventView event) {
        return (event.isErased() || event.nameLengthBytes() == NAME.length)
                && Arrays.equals(event.storedName(), NAME);
    }

    /** Writes an event's fields as an array; false if it is not a valid entry or has metadata. */
    static boolean write(EventView event, RespWriter out) {
        if (!isEntry(event) || event.metadataLengthBytes() > 0) {
            return false;
        }
        if (event.payloadLengthBytes()
                >= Math.min(out.streamingThresholdBytes(), MAX_COPIED_BYTES)) {
            return StreamedEntryFields.write(event.keepPayload(), out);
        }
        byte[] payload = payloadOf(event);
        List<byte[]> fields = decode(payload);
        if (fields != null) {
            out.writeArrayHeader(fields.size());
            fields.forEach(out::writeBulkString);
        }
        return fields != null;
    }

    /**
     * Encodes fields as a payload.
     *
     * @param reserve receives the length of the payload before it is allocated, and may throw
     */
    public static byte[] encode(List<byte[]> fields, LongConsumer reserve) {
        assert !fields.isEmpty() && fields.size() % 2 == 0 : fields.size();
        boolean isText = true;
        long binaryBytes = 1;
        for (byte[] field : fields) {
            isText = isText && Utf8.isValid(field);
            binaryBytes += (long) Integer.BYTES + field.length;
        }
        long maxEscapeBytes = Math.max(ALLOWED_ESCAPE_BYTES, binaryBytes / ESCAPE_DIVISOR);
        byte[] json =
                isText && !repeatsName(fields)
                        ? JsonFieldCodec.write(fields, maxEscapeBytes, reserve)
                        : null;
        if (json != null) {
            return json;
        }
        reserve.accept(binaryBytes);
        return binary(fields, Math.toIntExact(binaryBytes));
    }

    /** Decodes the fields of a payload, or returns null if it is in neither format. */
    static @Nullable List<byte[]> decode(byte[] payload) {
        EntryFieldCursor cursor = new EntryFieldCursor(payload);
        List<byte[]> fields = new ArrayList<>();
        for (EntryFieldCursor.Field field = cursor.next(); field != null; field = cursor.next()) {
            byte[] bytes = new byte[field.lengthBytes()];
            var _ = cursor.copy(field, field.start(), ByteBuffer.wrap(bytes));
            fields.add(bytes);
        }
        return cursor.isComplete() && (cursor.isBinary() || Utf8.isValid(payload)) ? fields : null;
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

    private static byte[] binary(List<byte[]> fields, int length) {
        byte[] payload = new byte[length];
        ByteBuffer out = ByteBuffer.wrap(payload).put(EntryFieldCursor.BINARY);
        for (byte[] field : fields) {
            out.putInt(field.length).put(field);
        }
        return payload;
    }
}
