package io.sierra.tools.exports;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.io.SerializedString;
import com.fasterxml.jackson.core.util.ByteArrayBuilder;
import io.sierra.client.resp.RespValue;
import io.sierra.server.text.ByteSearch;
import io.sierra.server.text.JsonValidator;
import io.sierra.server.text.SimpleJsonRecognizer;
import io.sierra.server.text.Utf8;
import io.sierra.storage.erase.Tombstone;
import io.sierra.tools.JsonPayloads;
import io.sierra.tools.format.EventLineReader;
import io.sierra.tools.remote.ScanCursor;
import java.io.IOException;
import java.io.OutputStream;
import java.io.Writer;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Writes events as JSON Lines that {@link EventLineReader} parses back into the same events. */
public final class EventLineWriter implements AutoCloseable {
    /** Escapes could make the line of a larger event take more heap than the event. */
    private static final int MAX_PREPARED_BYTES = 1 << 10;

    // Field names that are encoded only once.
    private static final SerializedString STREAM = new SerializedString("stream");
    private static final SerializedString NAME = new SerializedString("name");
    private static final SerializedString TIMESTAMP = new SerializedString("timestamp");
    private static final SerializedString PAYLOAD = new SerializedString("payload");
    private static final SerializedString METADATA = new SerializedString("metadata");
    private static final SerializedString EVENT_ID = new SerializedString("event_id");
    private static final SerializedString PARTITION_KEY = new SerializedString("partition_key");
    private static final SerializedString STREAM_VERSION = new SerializedString("stream_version");
    private static final SerializedString PARTITION_ID = new SerializedString("partition_id");
    private static final SerializedString PARTITION_SEQUENCE =
            new SerializedString("partition_sequence");
    private static final SerializedString ERASED = new SerializedString(EventLineReader.ERASED);

    private final JsonValidator document = JsonValidator.portable();
    private final JsonGenerator generator;

    /** The generator's target; null if that takes characters. */
    private final @Nullable OutputStream bytesOut;

    private final boolean embedsAllJson;
    private final ByteArrayBuilder line = new ByteArrayBuilder(4 * MAX_PREPARED_BYTES);
    private @Nullable EventLineWriter lineWriter;

    /** A stored event, with its texts in UTF-8. An erased event has its former name. */
    public record Event(
            byte[] stream,
            byte[] name,
            boolean isErased,
            long millis,
            byte[] payload,
            byte[] metadata,
            byte[] id,
            byte[] partitionKey,
            long version,
            long partitionId,
            long sequence) {
        static Event of(RespValue.Dictionary reply) throws IOException {
            boolean isErased = reply.entries().containsKey(EventLineReader.ERASED);
            return new Event(
                    reply.bytes("stream_id"),
                    reply.bytes(isErased ? EventLineReader.ERASED : "event_name"),
                    isErased,
                    reply.number("timestamp"),
                    reply.bytes("payload"),
                    reply.bytes("metadata"),
                    reply.bytes("event_id"),
                    reply.bytes("partition_key"),
                    reply.number("stream_version"),
                    reply.number("partition_id"),
                    reply.number("partition_sequence"));
        }
    }

    /**
     * Creates a writer that takes ownership of the generator.
     *
     * @param embedsAllJson true to embed JSON even if an import would then store other bytes
     */
    public EventLineWriter(JsonGenerator generator, boolean embedsAllJson) {
        this.generator = generator;
        this.bytesOut = generator.getOutputTarget() instanceof OutputStream out ? out : null;
        this.embedsAllJson = embedsAllJson;
        generator.setPrettyPrinter(null);
        generator.setRootValueSeparator(null);
        generator.configure(
                JsonGenerator.Feature.FLUSH_PASSED_TO_STREAM,
                generator.getOutputTarget() instanceof Writer);
    }

    /** Returns the action that writes an event. A small event is encoded immediately. */
    ScanCursor.Delivery prepare(Event event) throws IOException {
        OutputStream out = bytesOut;
        if (out == null || event.payload.length + event.metadata.length > MAX_PREPARED_BYTES) {
            return () -> write(event);
        }
        if (lineWriter == null) {
            lineWriter =
                    new EventLineWriter(JsonPayloads.FACTORY.createGenerator(line), embedsAllJson);
        }
        line.reset();
        lineWriter.write(event);
        lineWriter.flush();
        byte[] bytes = line.toByteArray();
        return () -> {
            generator.flush();
            out.write(bytes);
        };
    }

    public void write(Event event) throws IOException {
        generator.writeStartObject();
        writeText(STREAM, event.stream);
        writeText(NAME, event.isErased ? Tombstone.ERASED_NAME.getBytes(UTF_8) : event.name);
        if (event.isErased) {
            writeText(ERASED, event.name);
        }
        writeNumber(TIMESTAMP, event.millis);
        writeData(PAYLOAD, event.payload);
        writeData(METADATA, event.metadata);
        writeText(EVENT_ID, event.id);
        writeText(PARTITION_KEY, event.partitionKey);
        writeNumber(STREAM_VERSION, event.version);
        writeNumber(PARTITION_ID, event.partitionId);
        writeNumber(PARTITION_SEQUENCE, event.sequence);
        generator.writeEndObject();
        generator.writeRaw('\n');
    }

    private void writeNumber(SerializedString field, long value) throws IOException {
        generator.writeFieldName(field);
        generator.writeNumber(value);
    }

    private void writeText(SerializedString field, byte[] utf8) throws IOException {
        generator.writeFieldName(field);
        if (bytesOut != null && ByteSearch.endOfPlainAscii(utf8, 0, utf8.length) == utf8.length) {
            generator.writeRawUTF8String(utf8, 0, utf8.length);
        } else {
            generator.writeString(new String(utf8, UTF_8));
        }
    }

    /** Writes a deadline as one line, with the id of its stream's last event. */
    void writeDeadline(DeadlineExporter.Pending deadline, String afterEventId) throws IOException {
        generator.writeStartObject();
        generator.writeStringField("stream", deadline.stream().name());
        generator.writeStringField("deadline", new String(deadline.event().name(), UTF_8));
        generator.writeNumberField("due", deadline.dueMillis());
        writeData(PAYLOAD, deadline.event().payload());
        writeData(METADATA, deadline.event().metadata());
        generator.writeStringField("event_id", deadline.eventId());
        generator.writeStringField(
                "partition_key", String.valueOf(deadline.stream().partitionKey()));
        generator.writeStringField("after_event_id", afterEventId);
        generator.writeEndObject();
        generator.writeRaw('\n');
    }

    private void writeData(SerializedString field, byte[] data) throws IOException {
        if (data.length == 0) {
            return;
        }
        if (bytesOut != null && isOneLineOfJson(data)) {
            generator.writeFieldName(field);
            generator.writeRawValue(""); // the generator takes a raw value only as characters
            generator.flush();
            bytesOut.write(data);
            return;
        }
        Optional<String> text = JsonPayloads.decode(data);
        if (text.isEmpty() || isShorterAsBase64(text.get())) {
            generator.writeBinaryField(field.getValue() + "_base64", data);
            return;
        }
        String json = embedsAllJson ? UnpairedSurrogateReplacer.replaceIn(text.get()) : text.get();
        if (JsonPayloads.standsForItself(json)) {
            generator.writeFieldName(field);
            generator.writeRawValue(json);
        } else if (embedsAllJson && JsonPayloads.isValue(json)) {
            generator.writeFieldName(field);
            generator.writeRawValue(json.replace('\n', ' ').replace('\r', ' ').strip());
        } else {
            generator.writeFieldName(field);
            generator.writeString(text.get());
        }
    }

    /**
     * Recognizes most of the objects and arrays that {@link JsonPayloads#standsForItself} accepts,
     * without decoding.
     */
    private boolean isOneLineOfJson(byte[] data) {
        int length = data.length;
        return SimpleJsonRecognizer.is(data, 0, length)
                || (length < StreamReadConstraints.DEFAULT_MAX_NAME_LEN
                        && ByteSearch.control(data, 0, length) == length
                        && Utf8.isValid(data)
                        && document.endOfMember(data, 0) == length);
    }

    /**
     * Returns true if the text has so many control characters, at six characters each in JSON, that
     * escaping would more than double its length. Such text is unreadable anyway.
     */
    private static boolean isShorterAsBase64(String text) {
        long controls = 0;
        for (int i = 0; i < text.length(); i++) {
            char character = text.charAt(i);
            boolean hasShortEscape = "\b\t\n\f\r".indexOf(character) >= 0;
            controls += character < ' ' && !hasShortEscape ? 1 : 0;
        }
        return 5 * controls > text.length();
    }

    /**
     * Flushes a {@link Writer}. An {@link OutputStream} receives the lines, but keeps its buffer.
     */
    public void flush() throws IOException {
        generator.flush();
    }

    @Override
    public void close() throws IOException {
        generator.close();
    }
}
