package io.sierra.protocol.argument;

import java.math.BigDecimal;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The numeric form of a time in a command. It counts milliseconds, and a number that seems to be in
 * another unit is rejected. ISO 8601 can name any time.
 */
public final class TimeArgument {
    public static final String EXAMPLE = "2024-05-06T07:08:09Z";

    /** The numbers with ten digits: seconds from 2001 to 2286. */
    private static final long SECONDS_START = 1_000_000_000L;

    private static final long SECONDS_END = 10_000_000_000L;

    private static final long YEAR_9999_START = TimestampUnit.startOf(9999);
    private static final long YEAR_9999_END = YEAR_9999_START + 365 * 86_400_000L;

    private TimeArgument() {}

    /** Returns an argument that every command of every server reads as these milliseconds. */
    public static String of(long millis) {
        return isBound(millis) ? Long.toString(millis) : Instant.ofEpochMilli(millis).toString();
    }

    /**
     * Returns why a number cannot be the start or end of a selection by time, or null. The text
     * follows the name of the argument.
     */
    public static @Nullable String problemWithBound(BigDecimal number) {
        return isBound(TimestampUnit.MILLISECONDS.toMillis(number))
                ? null
                : TimestampUnit.MILLISECONDS.problemWith(number, (unit, time) -> "write " + time);
    }

    /** Also accepts the customary numbers for "no end": 2^63 - 1, and a time in the year 9999. */
    private static boolean isBound(long millis) {
        return TimestampUnit.MILLISECONDS.isPlausible(millis)
                || millis == Long.MAX_VALUE
                || (millis >= YEAR_9999_START && millis < YEAR_9999_END);
    }

    /** Returns why an append rejects a number as its timestamp, or null. */
    public static @Nullable String problemWithTimestamp(long number) {
        return number >= SECONDS_START && number < SECONDS_END
                ? problemWithBound(BigDecimal.valueOf(number))
                : null;
    }
}
