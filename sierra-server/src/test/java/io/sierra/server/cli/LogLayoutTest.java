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
        LoggingEvent event =
                new LoggingEvent(
                        "",
                        new LoggerContext().getLogger(logger),
                        level,
                        "{} of {}",
                        thrown,
                        new Object[] {1, "two"});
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
    void exception_appendsStackTraceWithCause() {
        assertThat(line("a", Level.WARN, new IllegalStateException("b", new Exception("c"))))
                .startsWith("2026-12-17T08:05:03.007Z WARN  a: 1 of two\n")
                .contains("\njava.lang.IllegalStateException: b\n\tat ")
                .contains("\nCaused by: java.lang.Exception: c\n")
                .endsWith("\n");
    }
}
