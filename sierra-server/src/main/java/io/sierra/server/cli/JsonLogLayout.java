package io.sierra.server.cli;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.LayoutBase;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import io.sierra.server.text.ControlCharacters;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;

/** Formats each log event as a single line of JSON, even if the message has line breaks. */
final class JsonLogLayout extends LayoutBase<ILoggingEvent> {
    private final JsonFactory factory = new JsonFactory();

    @Override
    public String doLayout(ILoggingEvent event) {
        StringWriter line = new StringWriter();
        try (JsonGenerator json = factory.createGenerator(line)) {
            json.writeStartObject();
            json.writeStringField("time", LogLayout.timeOf(event));
            json.writeStringField("level", event.getLevel().toString());
            json.writeStringField("logger", event.getLoggerName());
            json.writeStringField("message", LogSanitizer.shorten(event.getFormattedMessage()));
            if (event.getThrowableProxy() != null) {
                json.writeStringField(
                        "exception", LogSanitizer.stackTrace(event.getThrowableProxy()));
            }
            json.writeEndObject();
        } catch (IOException e) {
            throw new UncheckedIOException(e); // a StringWriter never fails
        }
        // Jackson escapes only the control characters below U+0020.
        return ControlCharacters.escape(line.toString()) + '\n';
    }
}
