package io.sierra.server.cli.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonGenerator;
import io.sierra.client.resp.RespValue;
import io.sierra.server.cli.tool.JsonText;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Optional;

/** Writes events as JSON Lines that {@link EventLineReader} parses back into the same events. */
final class EventLineWriter implements AutoCloseable {
    private final JsonGenerator generator;

    /** Creates a writer that takes ownership of {@code out}. */
    EventLineWriter(OutputStream out) throws IOException {
        generator = JsonText.FACTORY.createGenerator(out);
        generator.setPrettyPrinter(null);
        generator.setRootValueSeparator(null);
    }

    /** Writes an event from a server reply as one line. */
    void write(RespValue.Dictionary event) throws IOException {
        generator.writeStartObject();
        generator.writeStringField("stream", event.text("stream_id"));
        generator.writeStringField("name", event.text("event_name"));
        if (event.entries().containsKey(EventLineReader.ERASED)) {
            generator.writeStringField(EventLineReader.ERASED, event.text(EventLineReader.ERASED));
        }
        generator.writeNumberField("timestamp", event.number("timestamp"));
        writeData("payload", event.bytes("payload"));
        writeData("metadata", event.bytes("metadata"));
        generator.writeStringField("event_id", event.text("event_id"));
        generator.writeStringField("partition_key", event.text("partition_key"));
        generator.writeNumberField("stream_version", event.number("stream_version"));
        generator.writeNumberField("partition_id", event.number("partition_id"));
        generator.writeNumberField("partition_sequence", event.number("partition_sequence"));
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

    @Override
    public void close() throws IOException {
        generator.close();
    }
}
