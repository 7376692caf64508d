package io.sierra.server.cli;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;
import ch.qos.logback.core.joran.spi.ConsoleTarget;
import io.sierra.storage.concurrent.FatalExit;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Changes the level, format and destination of the log at runtime. */
final class RuntimeLogSettings {
    private static final Set<String> LEVELS =
            Set.of("off", "error", "warn", "info", "debug", "trace");

    /** SierraDB's loggers, as opposed to the loggers of libraries. */
    static final List<String> OWN_LOGGERS = List.of("sierradb", "io.sierra");

    private static final int BUFFER_BYTES = 1 << 20;

    /** How long a stalled reader of the log can delay an exit. */
    private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(3);

    private RuntimeLogSettings() {}

    /** A log level for a logger name, for {@code sierradb} (all own loggers) or {@code root}. */
    record LevelDirective(String target, String level) {

        /** Parses comma-separated {@code [target=]level} entries; throws on an unknown level. */
        static List<LevelDirective> parse(String text) {
            List<LevelDirective> directives = new ArrayList<>();
            for (String part : text.split(",", -1)) {
                int equals = part.indexOf('=');
                String target = equals < 0 ? "sierradb" : part.substring(0, equals).strip();
                String level = part.substring(equals + 1).strip().toLowerCase(Locale.ROOT);
                if (target.isEmpty() || !LEVELS.contains(level)) {
                    throw new IllegalArgumentException(
                            "--log: '"
                                    + part
                                    + "' must be a level or target=level; levels are off, error,"
                                    + " warn, info, debug, trace");
                }
                directives.add(new LevelDirective(target, level));
            }
            return directives;
        }
    }

    /** Keeps all threads from waiting for the reader of standard output. */
    static void useBuffer() {
        // Bypasses System.out, whose lock a blocked write would hold.
        NonBlockingLogBuffer buffer =
                new NonBlockingLogBuffer(
                        new FileOutputStream(FileDescriptor.out),
                        BUFFER_BYTES,
                        RuntimeLogSettings::reportDropped);
        consoles().stream()
                .filter(console -> console.getTarget().equals(ConsoleTarget.SystemOut.getName()))
                .forEach(console -> console.setOutputStream(buffer));
        Runnable flusher = () -> buffer.awaitWritten(EXIT_TIMEOUT);
        Runtime.getRuntime().addShutdownHook(new Thread(flusher, "sierra-log-exit"));
        FatalExit.setLogFlusher(flusher);
    }

    private static void reportDropped(long count) {
        LoggerFactory.getLogger("sierradb")
                .warn("dropped {} log lines while standard output was not writable", count);
    }

    static void useJson() {
        for (ConsoleAppender<ILoggingEvent> console : consoles()) {
            if (console.getEncoder() instanceof LayoutWrappingEncoder<ILoggingEvent> encoder) {
                JsonLogLayout layout = new JsonLogLayout();
                layout.setContext(console.getContext());
                layout.start();
                encoder.setLayout(layout);
            }
        }
    }

    /** Sends the log to standard error, so that standard output has only a command's results. */
    static void useStandardError() {
        for (ConsoleAppender<ILoggingEvent> console : consoles()) {
            console.setTarget(ConsoleTarget.SystemErr.getName());
            console.start(); // the appender reads its target only when started
        }
    }

    private static List<ConsoleAppender<ILoggingEvent>> consoles() {
        List<ConsoleAppender<ILoggingEvent>> consoles = new ArrayList<>();
        if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
            var appenders = context.getLogger(Logger.ROOT_LOGGER_NAME).iteratorForAppenders();
            while (appenders.hasNext()) {
                if (appenders.next() instanceof ConsoleAppender<ILoggingEvent> console) {
                    consoles.add(console);
                }
            }
        }
        return consoles;
    }

    static void apply(List<LevelDirective> directives) {
        if (!(LoggerFactory.getILoggerFactory() instanceof LoggerContext context)) {
            return;
        }
        for (LevelDirective directive : directives) {
            List<String> names =
                    directive.target().equals("sierradb")
                            ? OWN_LOGGERS
                            : List.of(directive.target());
            names.forEach(
                    name -> context.getLogger(name).setLevel(Level.valueOf(directive.level())));
        }
    }
}
