package io.sierra.server.resp;

import io.sierra.server.resp.EventMapEncoder.AsciiArray;
import io.sierra.server.resp.EventReplyFormat.Field;
import io.sierra.storage.read.EventView;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Encodes an event as an array of the fields that {@code FIELDS} selects. Each value has the same
 * type as in the map of {@link EventMapEncoder}. The metadata and payload of an erased event are
 * null, and so is the field {@code erased} of any other event.
 */
final class EventArrayEncoder {
    private static final EventArrayEncoder RESP2 = new EventArrayEncoder("$36\r\n", "$-1");
    private static final EventArrayEncoder RESP3 = new EventArrayEncoder("+", "_");

    private final byte[] beforeUuid;
    private final byte[] nullValue;

    private EventArrayEncoder(String beforeUuid, String nullValue) {
        this.beforeUuid = beforeUuid.getBytes(StandardCharsets.US_ASCII);
        this.nullValue = nullValue.getBytes(StandardCharsets.US_ASCII);
    }

    static EventArrayEncoder of(RespVersion version) {
        return version == RespVersion.RESP3 ? RESP3 : RESP2;
    }

    /** Writes the event. The fields must be distinct, which bounds the assembled bytes. */
    void write(EventView event, List<Field> fields, RespWriter writer) {
        AsciiArray out = AsciiArray.ofThread();
        int count = fields.size();
        out.put('*').decimal(count).lineEnd();
        for (int i = 0; i < count; i++) {
            write(event, fields.get(i), out, writer);
            out.lineEnd();
        }
        writer.bytes(out);
    }

    private void write(EventView event, Field field, AsciiArray out, RespWriter writer) {
        switch (field) {
            case EVENT_ID -> out.put(beforeUuid).eventId(event);
            case PARTITION_KEY -> out.put(beforeUuid).partitionKey(event);
            case PARTITION_ID -> out.put(':').decimal(event.partitionId());
            case TRANSACTION_ID -> out.put(beforeUuid).transactionId(event);
            case PARTITION_SEQUENCE -> out.put(':').decimal(event.partitionSequence());
            case STREAM_VERSION -> out.put(':').decimal(event.streamVersion());
            case TIMESTAMP -> out.put(':').timestamp(event);
            case STREAM_ID -> out.put('$').streamId(event);
            case EVENT_NAME -> out.put('$').name(event);
            case METADATA -> {
                if (startBulk(!event.isErased(), out)) {
                    out.metadata(event, writer);
                }
            }
            case PAYLOAD -> {
                if (startBulk(!event.isErased(), out)) {
                    out.payload(event, writer);
                }
            }
            case ERASED -> {
                if (startBulk(event.isErased(), out)) {
                    out.storedName(event);
                }
            }
        }
    }

    /** Starts a bulk string and returns true if the value exists. Otherwise writes null. */
    private boolean startBulk(boolean exists, AsciiArray out) {
        if (exists) {
            out.put('$');
        } else {
            out.put(nullValue);
        }
        return exists;
    }
}
