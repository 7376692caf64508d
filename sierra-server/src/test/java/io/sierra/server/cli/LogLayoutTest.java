package io.sierra.server.cli;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class LogLayoutTest {
    private static final long TIME = 1_797_494_703_007L;

    private static String line(String logger, Level level, @Nullable Throwable thrown) {
        return line(logger, level, thrown, "two");
    }

    private static String line(
            String logger, Level level, @Nullable Throwable thrown, String argument) {
        LoggingEvent event =
                new LoggingEvent(
                        "",
                        new LoggerContext().getLogger(logger),
                        level,
                        "{} of {}",
                        thrown,
                        new Object[] {1, argument});
        event.setTimeStamp(TIME);
        return new LogLayout().doLayout(event);
    }

    @Test
    void message_isFormattedAsOneLine() {
        assertThat(line("sierradb", Level.INFO, null))
                .isEqualTo("2026-12-17T08:05:03.007Z INFO  sierradb: 1 of two\n");
        assertThat(line("io.sierra.storage.index.TableRecovery", Level.ERROR, null))
                .isEqualTo("2026-12-17T08:05:03.007Z ERROR i.s.s.i.TableRecovery: 1 of two\n");
    }

    @Test
    void controlCharacters_areEscaped() {
        String name = "größe 客户 a\\b\r\n\t\0\u001b[2J\u007f\u0085\u009b\u2028\u2029\u202e\u2066";

        assertThat(line("a", Level.INFO, null, name))
                .endsWith(
                        " 1 of größe 客户 a\\b\\r\\n\\t\\u0000\\u001b[2J\\u007f\\u0085\\u009b\\u2028"
                                + "\\u2029\\u202e\\u2066\n");
    }

    @Test
    void exceptionMessages_cannotStartALine() {
        Exception thrown = new IllegalStateException("a\nforged", new Exception("b\nforged"));
        thrown.addSuppressed(new Exception("c\nforged"));

        assertThat(line("a", Level.WARN, thrown))
                .contains("Exception: a\\nforged\n\tat ", "b\\nforged\n", "c\\nforged\n")
                .doesNotContain("\nforged");
    }

    @Test
    void longMessages_areShortened() {
        String text = "x".repeat(100_000) + " end";

        assertThat(line("a", Level.WARN, new Exception(text), text).lines().limit(2))
                .hasSize(2)
                .allMatch(line -> line.length() < 9000 && line.endsWith("x end"));
    }

    @Test
    void exception_appendsStackTraceWithCause() {
        assertThat(line("a", Level.WARN, new IllegalStateException("b", new Exception("c"))))
                .startsWith("2026-12-17T08:05:03.007Z WARN  a: 1 of two\n")
                .contains("\njava.lang.IllegalStateException: b\n\tat ")
                .contains("\nCaused by: java.lang.Exception: c\n")
                .endsWith("\n");
    }
}
