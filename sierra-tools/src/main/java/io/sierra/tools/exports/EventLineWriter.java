package io.sierra.tools.exports;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.StreamReadConstraints;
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

    private final JsonValidator document = JsonValidator.strict();
    private final PlainEventLineEncoder plainLines =
            new PlainEventLineEncoder(this::isOneLineOfJson);
    private final JsonGenerator generator;

    private final boolean embedsAllJson;
    private final ByteArrayBuilder line = new ByteArrayBuilder(4 * MAX_PREPARED_BYTES);
    private @Nullable EventLineWriter lineWriter;

    /** A stored event. An erased event has its former name. */
    public record Event(
            String stream,
            String name,
            boolean isErased,
            long millis,
            byte[] payload,
            byte[] metadata,
            String id,
            String partitionKey,
            long version,
            long partitionId,
            long sequence) {
        static Event of(RespValue.Dictionary reply) throws IOException {
            boolean isErased = reply.entries().containsKey(EventLineReader.ERASED);
            return new Event(
                    reply.text("stream_id"),
                    reply.text(isErased ? EventLineReader.ERASED : "event_name"),
                    isErased,
                    reply.number("timestamp"),
                    reply.bytes("payload"),
                    reply.bytes("metadata"),
                    reply.text("event_id"),
                    reply.text("partition_key"),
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
        this.embedsAllJson = embedsAllJson;
        generator.setPrettyPrinter(null);
        generator.setRootValueSeparator(null);
        generator.configure(
                JsonGenerator.Feature.FLUSH_PASSED_TO_STREAM,
                generator.getOutputTarget() instanceof Writer);
    }

    /** Returns the action that writes an event. A small event is encoded immediately. */
    ScanCursor.Delivery prepare(RespValue.Dictionary reply) throws IOException {
        if (generator.getOutputTarget() instanceof OutputStream out) {
            byte[] bytes = encodeIfSmall(reply);
            if (bytes != null) {
                return () -> {
                    generator.flush();
                    out.write(bytes);
                };
            }
        }
        Event event = Event.of(reply);
        return () -> write(event);
    }

    private byte @Nullable [] encodeIfSmall(RespValue.Dictionary reply) throws IOException {
        byte[] plain = plainLines.encode(reply);
        if (plain != null) {
            return plain;
        }
        if (reply.bytes("payload").length + reply.bytes("metadata").length > MAX_PREPARED_BYTES) {
            return null;
        }
        if (lineWriter == null) {
            lineWriter =
                    new EventLineWriter(JsonPayloads.FACTORY.createGenerator(line), embedsAllJson);
        }
        line.reset();
        lineWriter.write(Event.of(reply));
        lineWriter.flush();
        return line.toByteArray();
    }

    public void write(Event event) throws IOException {
        generator.writeStartObject();
        generator.writeStringField("stream", event.stream);
        generator.writeStringField("name", event.isErased ? Tombstone.ERASED_NAME : event.name);
        if (event.isErased) {
            generator.writeStringField(EventLineReader.ERASED, event.name);
        }
        generator.writeNumberField("timestamp", event.millis);
        writeData("payload", event.payload);
        writeData("metadata", event.metadata);
        generator.writeStringField("event_id", event.id);
        generator.writeStringField("partition_key", event.partitionKey);
        generator.writeNumberField("stream_version", event.version);
        generator.writeNumberField("partition_id", event.partitionId);
        generator.writeNumberField("partition_sequence", event.sequence);
        generator.writeEndObject();
        generator.writeRaw('\n');
    }

    /** Writes a deadline as one line, with the id of its stream's last event. */
    void writeDeadline(DeadlineExporter.Pending deadline, String afterEventId) throws IOException {
        generator.writeStartObject();
        generator.writeStringField("stream", deadline.stream().name());
        generator.writeStringField("deadline", new String(deadline.event().name(), UTF_8));
        generator.writeNumberField("due", deadline.dueMillis());
        writeData("payload", deadline.event().payload());
        writeData("metadata", deadline.event().metadata());
        generator.writeStringField("event_id", deadline.eventId());
        generator.writeStringField(
                "partition_key", String.valueOf(deadline.stream().partitionKey()));
        generator.writeStringField("after_event_id", afterEventId);
        generator.writeEndObject();
        generator.writeRaw('\n');
    }

    private void writeData(String field, byte[] data) throws IOException {
        if (data.length == 0) {
            return;
        }
        if (generator.getOutputTarget() instanceof OutputStream out && isOneLineOfJson(data)) {
            generator.writeFieldName(field);
            generator.writeRawValue(""); // the generator takes a raw value only as characters
            generator.flush();
            out.write(data);
            return;
        }
        Optional<String> text = JsonPayloads.decode(data);
        if (text.isEmpty() || isShorterAsBase64(text.get())) {
            generator.writeBinaryField(field + "_base64", data);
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
            generator.writeStringField(field, text.get());
        }
    }

    /**
     * Recognizes most of the objects and arrays that {@link JsonPayloads#standsForItself} accepts,
     * without decoding.
     */
    private boolean isOneLineOfJson(byte[] data) {
        int length = data.length;
        return SimpleJsonRecognizer.isSimpleJson(data, 0, length)
                || (length < StreamReadConstraints.DEFAULT_MAX_NAME_LEN
                        && ByteSearch.indexOfControlCharacter(data, 0, length) == length
                        && Utf8.isValid(data)
                        && document.endOfNestedValue(data, 0) == length);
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
