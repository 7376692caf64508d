package io.sierra.server.commands.internal;

import com.fasterxml.jackson.core.Base64Variants;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.SerializableString;
import com.fasterxml.jackson.core.io.SerializedString;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.sierra.server.resp.Frames;
import io.sierra.server.resp.PlainValue;
import io.sierra.server.resp.RespWriter;
import io.sierra.server.resp.UuidText;
import io.sierra.server.text.JsonDocument;
import io.sierra.server.text.Utf8;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.StoredBytes;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;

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
    private static final SerializableString SUBSCRIPTION_ID = field("subscription_id");
    private static final SerializableString CURSOR = field("cursor");
    private static final SerializableString EVENT_ID = field("event_id");
    private static final SerializableString PARTITION_KEY = field("partition_key");
    private static final SerializableString PARTITION_ID = field("partition_id");
    private static final SerializableString TRANSACTION_ID = field("transaction_id");
    private static final SerializableString PARTITION_SEQUENCE = field("partition_sequence");
    private static final SerializableString STREAM_VERSION = field("stream_version");
    private static final SerializableString TIMESTAMP = field("timestamp");
    private static final SerializableString STREAM_ID = field("stream_id");
    private static final SerializableString EVENT_NAME = field("event_name");
    private static final SerializableString METADATA = field("metadata");
    private static final SerializableString PAYLOAD = field("payload");
    private static final SerializableString METADATA_ENCODING = field("metadata_encoding");
    private static final SerializableString PAYLOAD_ENCODING = field("payload_encoding");
    private static final SerializableString ERASED = field("erased");
    private static final SerializableString ERROR = field("error");

    private static final SerializableString JSON = field("json");
    private static final SerializableString TEXT = field("text");
    private static final SerializableString BASE64 = field("base64");

    private static final ThreadLocal<EventJsonEncoder> OF_THREAD =
            ThreadLocal.withInitial(EventJsonEncoder::new);

    private static final JsonFactory FACTORY = new JsonFactory();
    private static final long NANOS_PER_MILLI = 1_000_000;
    private static final int INITIAL_CAPACITY = 256;

    /** Larger buffers are not reused for the next event. */
    private static final int MAX_KEPT_CAPACITY = 64 * 1024;

    /** Metadata and payloads of at least this size are always streamed instead of copied. */
    private static final int LONG_BYTES = 64 * 1024;

    private final JsonDocument anyDocument = new JsonDocument();
    private final JsonDocument portableDocument = JsonDocument.portable();
    private final ByteBuf uuid = Unpooled.buffer(UuidText.LENGTH);
    private ByteBuf data = Unpooled.buffer(INITIAL_CAPACITY);
    private ByteBuf out = Unpooled.buffer(INITIAL_CAPACITY);
    private Frames text = new Frames(out);
    private JsonGenerator generator;
    private int longFromBytes;

    /** Decides which values of the current event are embedded. */
    private JsonDocument document = anyDocument;

    EventJsonEncoder() {
        try {
            generator = newGenerator();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write JSON to the output buffer", e);
        }
    }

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
        return escapeBytes(event.metadataLengthBytes(), event::copyMetadata)
                + escapeBytes(event.payloadLengthBytes(), event::copyPayload);
    }

    private long escapeBytes(int lengthBytes, Consumer<ByteBuffer> copy) {
        if (lengthBytes == 0 || lengthBytes >= LONG_BYTES) {
            return 0;
        }
        copy.accept(scratch(lengthBytes));
        byte[] bytes = data.array();
        int controls = 0;
        for (int i = 0; i < lengthBytes; i++) {
            byte b = bytes[i];
            if ((b & 0xE0) == 0 && b != '\n' && b != '\r' && b != '\t') {
                controls++;
            }
        }
        return 5L * controls;
    }

    /** Encodes {@code {"subscription_id":…,"error":problem}}. Valid until the next call. */
    public Frames error(UUID subscriptionId, String problem) {
        try {
            begin(subscriptionId);
            generator.writeFieldName(ERROR);
            generator.writeString(problem);
            return end();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write JSON to the output buffer", e);
        }
    }

    private void begin() throws IOException {
        text.cut(0); // release any large values left by an event that failed
        data = forReuse(data);
        out = forReuse(out);
        text = new Frames(out);
        boolean isInsideLastEvent = !generator.getOutputContext().inRoot();
        if (isInsideLastEvent) {
            // The previous event failed partway, which left the generator inside an object.
            generator = newGenerator();
        }
        generator.writeStartObject();
    }

    private void begin(UUID subscriptionId) throws IOException {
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

    private Frames end() throws IOException {
        generator.writeEndObject();
        generator.flush();
        return text;
    }

    private void fixedParts(EventView event) throws IOException {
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
        event.copyStreamId(scratch(event.streamIdLengthBytes()));
        name(STREAM_ID);
        event.copyName(scratch(event.nameLengthBytes()));
        name(EVENT_NAME);
        SerializableString metadataEncoding =
                data(
                        METADATA,
                        event.metadataLengthBytes(),
                        event::copyMetadata,
                        event::keepMetadata);
        SerializableString payloadEncoding =
                data(PAYLOAD, event.payloadLengthBytes(), event::copyPayload, event::keepPayload);
        encoding(METADATA_ENCODING, metadataEncoding);
        encoding(PAYLOAD_ENCODING, payloadEncoding);
        if (event.isErased()) {
            byte[] storedName = event.storedName();
            scratch(storedName.length).put(storedName);
            name(ERASED);
        }
    }

    /** Sizes {@link #data} to this length and returns a view of it for the caller to fill. */
    private ByteBuffer scratch(int lengthBytes) {
        data.clear().ensureWritable(lengthBytes).writerIndex(lengthBytes);
        return data.internalNioBuffer(0, lengthBytes);
    }

    private void number(SerializableString field, long value) throws IOException {
        generator.writeFieldName(field);
        generator.writeNumber(value);
    }

    private void uuid(SerializableString field, long high, long low) throws IOException {
        uuid.clear();
        UuidText.write(high, low, uuid);
        generator.writeFieldName(field);
        generator.writeRawUTF8String(uuid.array(), uuid.arrayOffset(), UuidText.LENGTH);
    }

    /** Writes a name, which may be invalid UTF-8 if it was not appended through the server. */
    private void name(SerializableString field) throws IOException {
        int lengthBytes = data.readableBytes();
        generator.writeFieldName(field);
        if (Utf8.isValid(data.array(), lengthBytes)) {
            generator.writeUTF8String(data.array(), 0, lengthBytes);
        } else {
            generator.writeString(data.toString(StandardCharsets.UTF_8));
        }
    }

    /** Writes metadata or a payload in a suitable encoding, and returns that encoding. */
    private SerializableString data(
            SerializableString field,
            int lengthBytes,
            Consumer<ByteBuffer> copy,
            Supplier<StoredBytes> keep)
            throws IOException {
        generator.writeFieldName(field);
        if (lengthBytes >= longFromBytes) {
            return longData(keep.get());
        }
        copy.accept(scratch(lengthBytes));
        return shortData(data.array(), lengthBytes);
    }

    private SerializableString shortData(byte[] bytes, int lengthBytes) throws IOException {
        if (!Utf8.isValid(bytes, lengthBytes)) {
            generator.writeBinary(Base64Variants.MIME_NO_LINEFEEDS, bytes, 0, lengthBytes);
            return BASE64;
        }
        if (document.is(bytes, lengthBytes)) {
            beginValue();
            out.writeBytes(bytes, 0, lengthBytes);
            return JSON;
        }
        generator.writeUTF8String(bytes, 0, lengthBytes);
        return TEXT;
    }

    /** Advances the generator past a value that is written directly to the output. */
    private void beginValue() throws IOException {
        generator.writeRawValue("");
        generator.flush();
    }

    /** Adds a large value for streaming, and takes ownership of {@code bytes}. */
    private SerializableString longData(StoredBytes bytes) throws IOException {
        beginValue();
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

    private void encoding(SerializableString field, SerializableString encoding)
            throws IOException {
        generator.writeFieldName(field);
        generator.writeString(encoding);
    }

    private JsonGenerator newGenerator() throws IOException {
        JsonGenerator created = FACTORY.createGenerator(new BufferOutput());
        created.setRootValueSeparator(null);
        return created;
    }

    private static ByteBuf forReuse(ByteBuf buffer) {
        return buffer.capacity() <= MAX_KEPT_CAPACITY
                ? buffer.clear()
                : Unpooled.buffer(INITIAL_CAPACITY);
    }

    private static SerializableString field(String name) {
        return new SerializedString(name);
    }

    private final class BufferOutput extends OutputStream {
        @Override
        public void write(int b) {
            out.writeByte(b);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) {
            out.writeBytes(bytes, offset, length);
        }
    }
}
