package io.sierra.protocol.argument;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The numeric form of a time in a command. It counts milliseconds, so a number with ten digits is
 * rejected as a time in seconds. ISO 8601 names the same milliseconds, which lie in early 1970.
 */
public final class TimeArgument {
    /** The numbers with ten digits: seconds from 2001 to 2286. */
    private static final long SECONDS_START = 1_000_000_000L;

    private static final long SECONDS_END = 10_000_000_000L;

    private TimeArgument() {}

    /** Returns an argument that every server reads as these milliseconds. */
    public static String of(long millis) {
        return looksLikeSeconds(millis)
                ? Instant.ofEpochMilli(millis).toString()
                : Long.toString(millis);
    }

    /** Returns why the number after an option is rejected, or null. */
    public static @Nullable String problemWith(String option, long number) {
        if (!looksLikeSeconds(number)) {
            return null;
        }
        return "%s must be in milliseconds, but %s looks like seconds: write %s000. For a time in 1970, write %s"
                .formatted(option, number, number, of(number));
    }

    private static boolean looksLikeSeconds(long number) {
        return number >= SECONDS_START && number < SECONDS_END;
    }
}
