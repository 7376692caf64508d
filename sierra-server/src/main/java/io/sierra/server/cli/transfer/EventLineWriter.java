package io.sierra.server.cli.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonGenerator;
import io.sierra.client.resp.RespValue;
import io.sierra.protocol.internal.Internal;
import io.sierra.server.cli.tool.JsonText;
import io.sierra.storage.erase.Erasure;
import java.io.IOException;
import java.util.Optional;

/** Writes events as JSON Lines that {@link EventLineReader} parses back into the same events. */
@Internal
public final class EventLineWriter implements AutoCloseable {
    private final JsonGenerator generator;

    private final boolean embedsAllJson;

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
    }

    public void write(Event event) throws IOException {
        generator.writeStartObject();
        generator.writeStringField("stream", event.stream);
        generator.writeStringField("name", event.isErased ? Erasure.ERASED_NAME : event.name);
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
        Optional<String> text = JsonText.decode(data);
        if (text.isEmpty() || isShorterAsBase64(text.get())) {
            generator.writeBinaryField(field + "_base64", data);
        } else if (JsonText.standsForItself(text.get())) {
            generator.writeFieldName(field);
            generator.writeRawValue(text.get());
        } else if (embedsAllJson && JsonText.isValue(text.get())) {
            generator.writeFieldName(field);
            generator.writeRawValue(text.get().replace('\n', ' ').replace('\r', ' ').strip());
        } else {
            generator.writeStringField(field, text.get());
        }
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

    public void flush() throws IOException {
        generator.flush();
    }

    @Override
    public void close() throws IOException {
        generator.close();
    }
}
