package io.sierra.server.commands.internal;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.resp.DecimalWriter;
import io.sierra.server.resp.Frames;
import io.sierra.server.resp.PlainValue;
import io.sierra.server.resp.RespWriter;
import io.sierra.server.resp.UuidText;
import io.sierra.server.text.JsonDocument;
import io.sierra.server.text.Utf8;
import io.sierra.server.text.internal.ByteSearch;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.StoredBytes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.UUID;

/**
 * Encodes events as JSON objects. Numbers are 64-bit integers, and ids are lower-case UUIDs.
 *
 * <pre>
 * subscription_id     the subscription that gets the event
 * cursor              counts the events of the subscription from 0
 * event_id, partition_key, partition_id, transaction_id, partition_sequence, stream_version
 * timestamp           milliseconds since the Unix epoch
 * stream_id, event_name
 * metadata, payload   encoded as the next two fields state
 * metadata_encoding   json: a JSON document, embedded byte for byte
 * payload_encoding    text: UTF-8, in a string; also used for empty data
 *                     base64: anything else, in a string
 * erased              the original name of an erased event; otherwise absent
 * </pre>
 *
 * <p>Large metadata and payloads are streamed when they are sent, so memory use is bounded. Each
 * thread has one instance with about 100 KiB of buffers, so a caller must consume each result
 * before the thread encodes another event.
 */
public final class EventJsonEncoder {
    private static final byte[] SUBSCRIPTION_ID = field("subscription_id");
    private static final byte[] CURSOR = field("cursor");
    private static final byte[] EVENT_ID = field("event_id");
    private static final byte[] PARTITION_KEY = field("partition_key");
    private static final byte[] PARTITION_ID = field("partition_id");
    private static final byte[] TRANSACTION_ID = field("transaction_id");
    private static final byte[] PARTITION_SEQUENCE = field("partition_sequence");
    private static final byte[] STREAM_VERSION = field("stream_version");
    private static final byte[] TIMESTAMP = field("timestamp");
    private static final byte[] STREAM_ID = field("stream_id");
    private static final byte[] EVENT_NAME = field("event_name");
    private static final byte[] METADATA = field("metadata");
    private static final byte[] PAYLOAD = field("payload");
    private static final byte[] METADATA_ENCODING = field("metadata_encoding");
    private static final byte[] PAYLOAD_ENCODING = field("payload_encoding");
    private static final byte[] ERASED = field("erased");
    private static final byte[] ERROR = field("error");

    private static final byte[] JSON = ascii("\"json\"");
    private static final byte[] TEXT = ascii("\"text\"");
    private static final byte[] BASE64 = ascii("\"base64\"");

    private static final ThreadLocal<EventJsonEncoder> OF_THREAD =
            ThreadLocal.withInitial(EventJsonEncoder::new);

    private static final int MAX_SHORT_VALUE_BYTES = UuidText.LENGTH + 2;
    private static final long NANOS_PER_MILLI = 1_000_000;
    private static final int INITIAL_CAPACITY = 256;

    /** Larger buffers are not reused for the next event. */
    private static final int MAX_KEPT_CAPACITY = 64 * 1024;

    /** Metadata and payloads of at least this size are always streamed instead of copied. */
    private static final int LONG_BYTES = 64 * 1024;

    private final JsonDocument anyDocument = new JsonDocument();
    private final JsonDocument portableDocument = JsonDocument.portable();

    private byte[] data =
            new byte[Math.max(StreamId.MAX_LENGTH_BYTES, NewEvent.MAX_NAME_LENGTH_BYTES)];
    private ByteBuf out = Unpooled.buffer(INITIAL_CAPACITY);
    private Frames text = new Frames(out);

    private int longFromBytes;

    /** Decides which values of the current event are embedded. */
    private JsonDocument document = anyDocument;

    EventJsonEncoder() {}

    public static EventJsonEncoder ofThread() {
        return OF_THREAD.get();
    }

    /** Encodes a subscription's event for {@code out}. The result is valid until the next call. */
    public Frames event(UUID subscriptionId, long cursor, EventView event, RespWriter out) {
        try {
            document = anyDocument;
            begin(subscriptionId);
            number(CURSOR, cursor);
            return endWith(event, out);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Encodes an event of a page, without {@code subscription_id} and {@code cursor}. Only
     * {@linkplain JsonDocument#portable portable} JSON is embedded, because one value that a parser
     * rejects would make the whole page unreadable.
     */
    public Frames event(EventView event, RespWriter out) {
        try {
            document = portableDocument;
            begin();
            return endWith(event, out);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Returns how many bytes the six-byte escapes of control characters may add to the memory of an
     * encoded event. No other encoding more than doubles a value.
     */
    public long escapeBytes(EventView event) {
        return escapeBytes(event.metadataLengthBytes() < LONG_BYTES ? copyMetadata(event) : 0)
                + escapeBytes(event.payloadLengthBytes() < LONG_BYTES ? copyPayload(event) : 0);
    }

    private long escapeBytes(int lengthBytes) {
        int controls = 0;
        for (int i = ByteSearch.control(data, 0, lengthBytes); i < lengthBytes; i++) {
            byte b = data[i];
            if ((b & 0xE0) == 0 && b != '\n' && b != '\r' && b != '\t') {
                controls++;
            }
        }
        return 5L * controls;
    }

    /** Encodes {@code {"subscription_id":…,"error":problem}}. Valid until the next call. */
    public Frames error(UUID subscriptionId, String problem) {
        begin(subscriptionId);
        out.writeBytes(ERROR);
        string(problem);
        return end();
    }

    private void begin() {
        text.cut(0); // release any large values left by an event that failed
        if (out.capacity() > MAX_KEPT_CAPACITY) {
            out = Unpooled.buffer(INITIAL_CAPACITY);
            text = new Frames(out);
        }
        out.clear();
    }

    private void begin(UUID subscriptionId) {
        begin();
        uuid(
                SUBSCRIPTION_ID,
                subscriptionId.getMostSignificantBits(),
                subscriptionId.getLeastSignificantBits());
    }

    private Frames endWith(EventView event, RespWriter writer) throws IOException {
        longFromBytes = Math.min(writer.longFromBytes(), LONG_BYTES);
        fixedParts(event);
        variableParts(event);
        return end();
    }

    /** The opening brace replaces the comma before the first field. */
    private Frames end() {
        out.setByte(0, '{').writeByte('}');
        return text;
    }

    private void fixedParts(EventView event) {
        uuid(EVENT_ID, event.eventIdMostSignificantBits(), event.eventIdLeastSignificantBits());
        uuid(
                PARTITION_KEY,
                event.partitionKeyMostSignificantBits(),
                event.partitionKeyLeastSignificantBits());
        number(PARTITION_ID, event.partitionId());
        uuid(
                TRANSACTION_ID,
                event.transactionIdMostSignificantBits(),
                event.transactionIdLeastSignificantBits());
        number(PARTITION_SEQUENCE, event.partitionSequence());
        number(STREAM_VERSION, event.streamVersion());
        number(TIMESTAMP, Math.floorDiv(event.timestampNanos(), NANOS_PER_MILLI));
    }

    private void variableParts(EventView event) throws IOException {
        event.copyStreamId(data, 0);
        name(STREAM_ID, data, event.streamIdLengthBytes());
        event.copyName(data, 0);
        name(EVENT_NAME, data, event.nameLengthBytes());
        out.writeBytes(METADATA);
        byte[] metadataEncoding =
                event.metadataLengthBytes() < longFromBytes
                        ? shortData(copyMetadata(event))
                        : longData(event.keepMetadata());
        out.writeBytes(PAYLOAD);
        byte[] payloadEncoding =
                event.payloadLengthBytes() < longFromBytes
                        ? shortData(copyPayload(event))
                        : longData(event.keepPayload());
        out.writeBytes(METADATA_ENCODING).writeBytes(metadataEncoding);
        out.writeBytes(PAYLOAD_ENCODING).writeBytes(payloadEncoding);
        if (event.isErased()) {
            byte[] storedName = event.storedName();
            name(ERASED, storedName, storedName.length);
        }
    }

    /** Copies the metadata to {@link #data}, and returns its length. */
    private int copyMetadata(EventView event) {
        event.copyMetadata(scratch(event.metadataLengthBytes()), 0);
        return event.metadataLengthBytes();
    }

    /** Copies the payload to {@link #data}, and returns its length. */
    private int copyPayload(EventView event) {
        event.copyPayload(scratch(event.payloadLengthBytes()), 0);
        return event.payloadLengthBytes();
    }

    private byte[] scratch(int lengthBytes) {
        if (data.length < lengthBytes) {
            data = new byte[2 * Integer.highestOneBit(lengthBytes)];
        }
        return data;
    }

    /**
     * Writes a field's name, and returns the offset of its short value in the array of {@link
     * #out}.
     */
    private int beginShortField(byte[] field) {
        out.ensureWritable(field.length + MAX_SHORT_VALUE_BYTES);
        System.arraycopy(field, 0, out.array(), out.writerIndex(), field.length);
        return out.writerIndex() + field.length;
    }

    private void number(byte[] field, long value) {
        int start = beginShortField(field);
        out.writerIndex(DecimalWriter.write(value, out.array(), start));
    }

    private void uuid(byte[] field, long high, long low) {
        int start = beginShortField(field);
        byte[] array = out.array();
        array[start] = '"';
        UuidText.write(high, low, array, start + 1);
        array[start + 1 + UuidText.LENGTH] = '"';
        out.writerIndex(start + UuidText.LENGTH + 2);
    }

    /** Writes a name, which may be invalid UTF-8 if it was not appended through the server. */
    private void name(byte[] field, byte[] name, int lengthBytes) {
        out.writeBytes(field);
        if (Utf8.isValid(name, lengthBytes)) {
            string(name, lengthBytes);
        } else {
            string(new String(name, 0, lengthBytes, StandardCharsets.UTF_8));
        }
    }

    private void string(String value) {
        byte[] utf8 = value.getBytes(StandardCharsets.UTF_8);
        string(utf8, utf8.length);
    }

    private void string(byte[] utf8, int lengthBytes) {
        int plain = ByteSearch.jsonSpecial(utf8, 0, lengthBytes);
        out.writeByte('"').writeBytes(utf8, 0, plain);
        if (plain < lengthBytes) {
            JsonStringValue.writeEscaped(Arrays.copyOfRange(utf8, plain, lengthBytes), out);
        }
        out.writeByte('"');
    }

    /** Writes the value in {@link #data} in a suitable encoding, and returns that encoding. */
    private byte[] shortData(int lengthBytes) {
        if (!Utf8.isValid(data, lengthBytes)) {
            out.writeByte('"')
                    .writeBytes(Base64.getEncoder().encode(ByteBuffer.wrap(data, 0, lengthBytes)))
                    .writeByte('"');
            return BASE64;
        }
        if (document.is(data, lengthBytes)) {
            out.writeBytes(data, 0, lengthBytes);
            return JSON;
        }
        string(data, lengthBytes);
        return TEXT;
    }

    /** Adds a large value for streaming, and takes ownership of {@code bytes}. */
    private byte[] longData(StoredBytes bytes) throws IOException {

        try {
            if (!Utf8.isValid(bytes)) {
                text.add(JsonStringValue.ofBytes(bytes));
                return BASE64;
            }
            if (document.is(bytes)) {
                text.add(new PlainValue(bytes));
                return JSON;
            }
            text.add(JsonStringValue.ofText(bytes));
            return TEXT;
        } catch (IOException | RuntimeException e) {
            bytes.close();
            throw e;
        }
    }

    private static byte[] field(String name) {
        return ascii(",\"" + name + "\":");
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }
}
