package io.sierra.server.commands;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.sierra.server.resp.DecimalWriter;
import io.sierra.server.resp.RawStreamedValue;
import io.sierra.server.resp.RespBuffer;
import io.sierra.server.resp.RespWriter;
import io.sierra.server.resp.UuidWriter;
import io.sierra.server.text.ByteSearch;
import io.sierra.server.text.JsonValidator;
import io.sierra.server.text.SimpleJsonRecognizer;
import io.sierra.server.text.Utf8;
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

    /** More than all keys, numbers and ids of an event take. */
    private static final int FIXED_BYTES = 640;

    private static final long NANOS_PER_MILLI = 1_000_000;
    private static final int INITIAL_CAPACITY = 256;

    /** Larger buffers are not reused for the next event. */
    private static final int MAX_KEPT_CAPACITY = 64 * 1024;

    /** Metadata and payloads of at least this size are always streamed instead of copied. */
    private static final int LONG_BYTES = 64 * 1024;

    private final JsonValidator anyDocument = new JsonValidator();
    private final JsonValidator portableDocument = JsonValidator.strict();

    private byte[] data = new byte[INITIAL_CAPACITY];
    private ByteBuf out = Unpooled.buffer(INITIAL_CAPACITY);
    private RespBuffer text = new RespBuffer(out);

    private int longFromBytes;

    /**
     * The array of {@link #out}, which has room for the current event unless a value needs escapes.
     */
    private byte[] array = out.array();

    private int reservedBytes;
    private long escapeBytes;

    /** The encoding of the metadata or payload that was written last. */
    private byte[] encoding = TEXT;

    /** Decides which values of the current event are embedded. */
    private JsonValidator document = anyDocument;

    EventJsonEncoder() {}

    public static EventJsonEncoder forCurrentThread() {
        return OF_THREAD.get();
    }

    /** Encodes a subscription's event for {@code out}. The result is valid until the next call. */
    public RespBuffer encodeEvent(
            UUID subscriptionId, long cursor, EventView event, RespWriter out) {
        document = anyDocument;
        begin(event, out.streamingThresholdBytes());
        return endWith(event, number(CURSOR, cursor, subscriptionId(subscriptionId)));
    }

    /**
     * Encodes an event of a page, without {@code subscription_id} and {@code cursor}. Only
     * {@linkplain JsonValidator#strict portable} JSON is embedded, because one value that a parser
     * rejects would make the whole page unreadable.
     */
    public RespBuffer encodeEvent(EventView event, RespWriter out) {
        document = portableDocument;
        begin(event, out.streamingThresholdBytes());
        return endWith(event, 0);
    }

    /**
     * Returns the {@link #escapeOverheadBytes(EventView)} of the event that was encoded last, if no
     * value was streamed.
     */
    public long lastEscapeOverheadBytes() {
        return escapeBytes;
    }

    /**
     * Returns how many bytes the six-byte escapes of control characters may add to the memory of an
     * encoded event. No other encoding more than doubles a value.
     */
    public long escapeOverheadBytes(EventView event) {
        return escapeOverheadBytes(
                        event.metadataLengthBytes() < LONG_BYTES ? copyMetadata(event) : 0)
                + escapeOverheadBytes(
                        event.payloadLengthBytes() < LONG_BYTES ? copyPayload(event) : 0);
    }

    private long escapeOverheadBytes(int lengthBytes) {
        int controls = 0;
        for (int i = ByteSearch.indexOfControlCharacter(data, 0, lengthBytes);
                i < lengthBytes;
                i++) {
            byte b = data[i];
            if ((b & 0xE0) == 0 && b != '\n' && b != '\r' && b != '\t') {
                controls++;
            }
        }
        return 5L * controls;
    }

    /** Encodes {@code {"subscription_id":…,"error":problem}}. Valid until the next call. */
    public RespBuffer encodeError(UUID subscriptionId, String problem) {
        begin(FIXED_BYTES);
        out.writerIndex(put(ERROR, subscriptionId(subscriptionId)));
        string(problem);
        return end(resume());
    }

    private void begin(EventView event, int streamedFromBytes) {
        longFromBytes = Math.min(streamedFromBytes, LONG_BYTES);
        int metadata = event.metadataLengthBytes();
        int payload = event.payloadLengthBytes();
        begin(
                FIXED_BYTES
                        + event.streamIdLengthBytes()
                        + event.nameLengthBytes()
                        + (metadata < longFromBytes ? metadata : 0)
                        + (payload < longFromBytes ? payload : 0));
    }

    private void begin(int lengthBytes) {
        text.truncate(0); // release any large values left by an event that failed
        if (array.length > MAX_KEPT_CAPACITY) {
            out = Unpooled.buffer(INITIAL_CAPACITY);
            text = new RespBuffer(out);
        }
        out.clear();
        reservedBytes = lengthBytes;
        escapeBytes = 0;
        var _ = resume();
    }

    /** Makes room in {@link #array} after writes to {@link #out}, and returns the next index. */
    private int resume() {
        array = out.ensureWritable(reservedBytes).array();
        return out.writerIndex();
    }

    private int subscriptionId(UUID id) {
        return uuid(SUBSCRIPTION_ID, id.getMostSignificantBits(), id.getLeastSignificantBits(), 0);
    }

    private RespBuffer endWith(EventView event, int start) {
        try {
            return end(variableParts(event, fixedParts(event, start)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The opening brace replaces the comma before the first field. */
    private RespBuffer end(int at) {
        array[0] = '{';
        array[at] = '}';
        out.writerIndex(at + 1);
        return text;
    }

    private int fixedParts(EventView event, int start) {
        int at =
                uuid(
                        EVENT_ID,
                        event.eventIdMostSignificantBits(),
                        event.eventIdLeastSignificantBits(),
                        start);
        at =
                uuid(
                        PARTITION_KEY,
                        event.partitionKeyMostSignificantBits(),
                        event.partitionKeyLeastSignificantBits(),
                        at);
        at = number(PARTITION_ID, event.partitionId(), at);
        at =
                uuid(
                        TRANSACTION_ID,
                        event.transactionIdMostSignificantBits(),
                        event.transactionIdLeastSignificantBits(),
                        at);
        at = number(PARTITION_SEQUENCE, event.partitionSequence(), at);
        at = number(STREAM_VERSION, event.streamVersion(), at);
        return number(TIMESTAMP, Math.floorDiv(event.timestampNanos(), NANOS_PER_MILLI), at);
    }

    /** Copies each value to its place, checks it there, and rewrites it only if necessary. */
    private int variableParts(EventView event, int start) throws IOException {
        int at = put(STREAM_ID, start);
        event.copyStreamId(array, at + 1);
        at = put(EVENT_NAME, quoteName(at, event.streamIdLengthBytes()));
        event.copyName(array, at + 1);
        at = put(METADATA, quoteName(at, event.nameLengthBytes()));
        if (event.metadataLengthBytes() < longFromBytes) {
            event.copyMetadata(array, at);
            at = copiedData(at, event.metadataLengthBytes());
        } else {
            at = streamedData(at, event.keepMetadata());
        }
        byte[] metadataEncoding = encoding;
        at = put(PAYLOAD, at);
        if (event.payloadLengthBytes() < longFromBytes) {
            event.copyPayload(array, at);
            at = copiedData(at, event.payloadLengthBytes());
        } else {
            at = streamedData(at, event.keepPayload());
        }
        at = put(metadataEncoding, put(METADATA_ENCODING, at));
        at = put(encoding, put(PAYLOAD_ENCODING, at));
        return event.isErased() ? escapeName(event.storedName(), put(ERASED, at)) : at;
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
     * Like the following methods, writes at an index of {@link #array} and returns the next index.
     */
    private int put(byte[] bytes, int at) {
        System.arraycopy(bytes, 0, array, at, bytes.length);
        return at + bytes.length;
    }

    private int number(byte[] field, long value, int at) {
        return DecimalWriter.write(value, array, put(field, at));
    }

    private int uuid(byte[] field, long high, long low, int at) {
        int start = put(field, at);
        UuidWriter.write(high, low, array, start + 1);
        return quote(start, UuidWriter.LENGTH);
    }

    /** Encloses the text that starts at {@code at + 1}. */
    private int quote(int at, int lengthBytes) {
        array[at] = '"';
        array[at + 1 + lengthBytes] = '"';
        return at + lengthBytes + 2;
    }

    private int quoteName(int at, int lengthBytes) {
        int end = at + 1 + lengthBytes;
        return ByteSearch.endOfPlainAscii(array, at + 1, end) == end
                ? quote(at, lengthBytes)
                : escapeName(Arrays.copyOfRange(array, at + 1, end), at);
    }

    /** Writes a name, which may be invalid UTF-8 if it was not appended through the server. */
    private int escapeName(byte[] name, int at) {
        out.writerIndex(at);
        string(new String(name, StandardCharsets.UTF_8));
        return resume();
    }

    private int copiedData(int at, int lengthBytes) {
        if (lengthBytes == 0) {
            encoding = TEXT;
            return quote(at, 0);
        }
        if (SimpleJsonRecognizer.isSimpleJson(array, at, at + lengthBytes)) {
            encoding = JSON;
            return at + lengthBytes;
        }
        System.arraycopy(array, at, scratch(lengthBytes), 0, lengthBytes);
        escapeBytes += escapeOverheadBytes(lengthBytes);
        out.writerIndex(at);
        encoding = shortData(lengthBytes);
        return resume();
    }

    private int streamedData(int at, StoredBytes bytes) throws IOException {
        out.writerIndex(at);
        encoding = longData(bytes);
        return at;
    }

    private void string(String value) {
        byte[] utf8 = value.getBytes(StandardCharsets.UTF_8);
        string(utf8, utf8.length);
    }

    private void string(byte[] utf8, int lengthBytes) {
        int plain = ByteSearch.indexOfJsonSpecial(utf8, 0, lengthBytes);
        out.writeByte('"').writeBytes(utf8, 0, plain);
        if (plain < lengthBytes) {
            StreamedJsonString.writeEscaped(Arrays.copyOfRange(utf8, plain, lengthBytes), out);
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
        if (document.isValid(data, lengthBytes)) {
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
                text.add(StreamedJsonString.ofBytes(bytes));
                return BASE64;
            }
            if (document.isValid(bytes)) {
                text.add(new RawStreamedValue(bytes));
                return JSON;
            }
            text.add(StreamedJsonString.ofText(bytes));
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
