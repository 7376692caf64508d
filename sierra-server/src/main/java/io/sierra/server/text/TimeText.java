package io.sierra.server.text;

import java.math.BigInteger;
import java.time.DateTimeException;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.ResolverStyle;
import java.util.regex.Pattern;

/**
 * Times as clients, files and people write them: milliseconds since 1970, ISO 8601 with an offset,
 * or a date, which stands for its beginning in UTC.
 */
public final class TimeText {
    /** Example of a time, for messages. */
    public static final String EXAMPLE = "2024-05-06T07:08:09Z";

    /** Last millisecond of an event's time, which in nanoseconds since 1970 fits 63 bits. */
    private static final long LAST_OF_EVENTS = Long.MAX_VALUE / 1_000_000;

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
    private static final BigInteger LAST = BigInteger.valueOf(Long.MAX_VALUE);

    private TimeText() {}

    /**
     * Reads any time as milliseconds since 1970, negative before; numbers are cut to 2^63 - 1.
     *
     * @throws IllegalArgumentException if it is no time; the message says what it must be
     */
    public static long millisOf(String text) {
        if (NUMBER.matcher(text).matches()) {
            return new BigInteger(text).min(LAST).longValue();
        }
        try {
            if (DATE.matcher(text).matches()) {
                return LocalDate.parse(text)
                        .atStartOfDay(ZoneOffset.UTC)
                        .toInstant()
                        .toEpochMilli();
            }
            return switch (ISO_8601.parseBest(text, OffsetDateTime::from, LocalDateTime::from)) {
                case OffsetDateTime time -> time.toInstant().toEpochMilli();
                default ->
                        throw new IllegalArgumentException(
                                "must have an offset, as in %s or 2024-05-06T07:08:09+02:00, not %s"
                                        .formatted(EXAMPLE, text));
            };
        } catch (DateTimeException
                | ArithmeticException e) { // the latter beyond the year 292278994
            throw new IllegalArgumentException(
                    "must be milliseconds since 1970 or a time like %s, not %s"
                            .formatted(EXAMPLE, text),
                    e);
        }
    }

    /** Whether an event can have this time. */
    public static boolean isOfEvents(long millis) {
        return millis >= 0 && millis <= LAST_OF_EVENTS;
    }

    /**
     * Message for a time that no event can have.
     *
     * @param given the time instead; a number has its unit
     */
    public static String outOfRange(String given) {
        return "must be between 1970 and 2262, not " + given;
    }

    /**
     * @deprecated Use {@link #millisOf}, which also accepts dates.
     */
    @Deprecated
    public static long millisOfTimeOrDate(String text) {
        return millisOf(text);
    }
}
