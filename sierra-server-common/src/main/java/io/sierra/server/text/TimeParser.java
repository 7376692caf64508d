package io.sierra.server.text;

import io.sierra.protocol.argument.TimeArgument;
import io.sierra.protocol.id.TextExcerpt;
import java.time.DateTimeException;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.ResolverStyle;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Parses timestamps: Unix milliseconds, ISO 8601 with an offset, or a date (midnight UTC). */
public final class TimeParser {
    /** The latest event timestamp, in milliseconds: its value in nanoseconds must fit 63 bits. */
    private static final long MAX_EVENT_MILLIS = Long.MAX_VALUE / 1_000_000;

    /** ISO 8601 with T or a blank before the time, and the offset as Z, +02:00, +0200 or +02. */
    private static final DateTimeFormatter ISO_8601 =
            new DateTimeFormatterBuilder()
                    .parseCaseInsensitive()
                    .append(DateTimeFormatter.ISO_LOCAL_DATE)
                    .appendPattern("['T'][ ]")
                    .append(DateTimeFormatter.ISO_LOCAL_TIME)
                    .appendPattern("[XXX][XX][X]")
                    .toFormatter()
                    .withResolverStyle(ResolverStyle.STRICT);

    private static final Pattern DATE = Pattern.compile("\\d{4}-\\d\\d-\\d\\d");
    private static final Pattern NUMBER = Pattern.compile("\\d+");

    private TimeParser() {}

    /**
     * Parses a timestamp into milliseconds since 1970, clamping numbers to 2^63 - 1.
     *
     * @throws IllegalArgumentException if the text is malformed; the message lists the valid forms
     */
    public static long parseMillis(String text) {
        return parseMillis(text, /* zone= */ null);
    }

    /**
     * Like {@link #parseMillis(String)}, but reads a date or a time without an offset in a zone.
     */
    public static long parseMillis(String text, @Nullable ZoneId zone) {
        if (NUMBER.matcher(text).matches()) {
            try {
                return Long.parseLong(text);
            } catch (NumberFormatException _) {
                return Long.MAX_VALUE;
            }
        }
        try {
            if (DATE.matcher(text).matches()) {
                return LocalDate.parse(text)
                        .atStartOfDay(zone == null ? ZoneOffset.UTC : zone)
                        .toInstant()
                        .toEpochMilli();
            }
            return switch (ISO_8601.parseBest(text, OffsetDateTime::from, LocalDateTime::from)) {
                case OffsetDateTime time -> time.toInstant().toEpochMilli();
                case LocalDateTime time when zone != null -> millisIn(zone, time);
                default ->
                        throw new IllegalArgumentException(
                                "must have an offset, as in %s or 2024-05-06T07:08:09+02:00, not %s"
                                        .formatted(TimeArgument.EXAMPLE, TextExcerpt.of(text)));
            };
        } catch (DateTimeException | ArithmeticException e) { // overflow after the year 292278994
            throw new IllegalArgumentException(
                    "must be milliseconds since 1970 or a time like %s, not %s"
                            .formatted(TimeArgument.EXAMPLE, TextExcerpt.of(text)),
                    e);
        }
    }

    private static long millisIn(ZoneId zone, LocalDateTime time) {
        if (zone.getRules().getTransition(time) != null) {
            throw new IllegalArgumentException(
                    "%s needs an offset, because a clock change in %s skips or repeats that time"
                            .formatted(time, zone));
        }
        return time.atZone(zone).toInstant().toEpochMilli();
    }

    public static boolean isValidEventTime(long millis) {
        return millis >= 0 && millis <= MAX_EVENT_MILLIS;
    }

    /** Returns the error for a timestamp out of range; {@code given} should include any unit. */
    public static String outOfRangeError(String given) {
        return "must be between 1970 and 2262, not " + given;
    }
}
