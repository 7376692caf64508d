package io.sierra.server.cli;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class JsonLogLayoutTest {
    private static String line(String message, @Nullable Throwable thrown) {
        LoggingEvent event =
                new LoggingEvent(
                        "",
                        new LoggerContext().getLogger("io.sierra.Some"),
                        Level.WARN,
                        message,
                        thrown,
                        new Object[] {"a \"b\"\nc"});
        event.setTimeStamp(1_797_494_703_007L);
        return new JsonLogLayout().doLayout(event);
    }

    @Test
    void message_isFormattedAsSingleLineJson() {
        assertThat(line("of {}", null))
                .isEqualTo(
                        "{\"time\":\"2026-12-17T08:05:03.007Z\",\"level\":\"WARN\","
                                + "\"logger\":\"io.sierra.Some\","
                                + "\"message\":\"of a \\\"b\\\"\\nc\"}\n");
    }

    @Test
    void controlCharacters_areEscapedWithoutChangingTheMessage() throws Exception {
        String message = "größe 客户 \\\u001b\u007f\u009b\u2028\u202e";
        String line = line(message, null);

        assertThat(line).contains("größe 客户 \\\\\\u001B\\u007f\\u009b\\u2028\\u202e");
        assertThat(new JsonMapper().readTree(line).get("message").asText()).isEqualTo(message);
    }

    @Test
    void longMessage_isShortened() {
        assertThat(line("x".repeat(100_000), null)).hasSizeLessThan(9000);
    }

    @Test
    void stackTrace_isWrittenToExceptionField() throws Exception {
        String line = line("x", new IllegalStateException("b", new Exception("c")));

        assertThat(line.indexOf('\n')).isEqualTo(line.length() - 1);
        JsonNode object = new JsonMapper().readTree(line);
        assertThat(object.get("exception").asText())
                .startsWith("java.lang.IllegalStateException: b\n\tat ")
                .contains("Caused by: java.lang.Exception: c\n");
    }
}
