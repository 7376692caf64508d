package io.sierra.server.cli;

import ch.qos.logback.classic.pattern.TargetLengthBasedClassNameAbbreviator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.LayoutBase;
import java.time.LocalDateTime;
import java.time.ZoneOffset;

/**
 * Formats each log event as one line with UTC time, level, logger and message, followed by any
 * stack trace. Logback's pattern layout is avoided because loading its classes takes over a tenth
 * of an empty server's startup time.
 */
final class LogLayout extends LayoutBase<ILoggingEvent> {
    private static final int LEVEL_LENGTH = 6;
    private static final int LOGGER_LENGTH = 20;
    private static final int NANOS_PER_MILLI = 1_000_000;

    private final TargetLengthBasedClassNameAbbreviator abbreviator =
            new TargetLengthBasedClassNameAbbreviator(LOGGER_LENGTH);

    @Override
    public String doLayout(ILoggingEvent event) {
        StringBuilder line = new StringBuilder();
        appendTime(event.getTimeStamp(), line);
        String level = event.getLevel().toString();
        line.append(' ').append(level).repeat(' ', LEVEL_LENGTH - level.length());
        line.append(abbreviator.abbreviate(event.getLoggerName())).append(": ");
        line.append(LogSanitizer.line(event.getFormattedMessage())).append(System.lineSeparator());
        if (event.getThrowableProxy() != null) {
            line.append(LogSanitizer.stackTrace(event.getThrowableProxy()));
        }
        return line.toString();
    }

    /** Formats the event's timestamp, for example 2026-12-17T08:05:03.007Z. */
    static String timeOf(ILoggingEvent event) {
        StringBuilder time = new StringBuilder();
        appendTime(event.getTimeStamp(), time);
        return time.toString();
    }

    private static void appendTime(long millis, StringBuilder line) {
        int milli = Math.floorMod(millis, 1_000);
        LocalDateTime time =
                LocalDateTime.ofEpochSecond(
                        Math.floorDiv(millis, 1_000), milli * NANOS_PER_MILLI, ZoneOffset.UTC);
        line.append(time.toLocalDate()).append('T');
        appendPadded(time.getHour(), 2, line);
        line.append(':');
        appendPadded(time.getMinute(), 2, line);
        line.append(':');
        appendPadded(time.getSecond(), 2, line);
        line.append('.');
        appendPadded(milli, 3, line);
        line.append('Z');
    }

    private static void appendPadded(int number, int digits, StringBuilder line) {
        String text = Integer.toString(number);
        line.repeat('0', digits - text.length()).append(text);
    }
}
