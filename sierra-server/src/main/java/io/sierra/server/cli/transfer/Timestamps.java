package io.sierra.server.cli.transfer;

import io.sierra.server.text.TimeText;
import java.math.BigDecimal;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Reads times as {@link TimeText} does, but rejects numbers that seem to be in another unit. */
final class Timestamps {
    /** Numbers that are short enough for calculations in any unit. */
    private static final Pattern NUMBER = Pattern.compile("\\d{1,19}(\\.\\d{1,9})?");

    /**
     * Lowest number that must be seconds, up to {@link #SECONDS_END}: times of 1973 to 5138. As
     * milliseconds they would be before March 1973, when nobody kept events.
     */
    private static final BigDecimal SECONDS_START = BigDecimal.valueOf(100_000_000L);

    private static final BigDecimal SECONDS_END = BigDecimal.valueOf(100_000_000_000L);

    /** End of the messages about numbers in a file. */
    static final String UNITS = "; specify the unit with --timestamps s, ms, us or ns";

    private static final BigDecimal LAST = BigDecimal.valueOf(Long.MAX_VALUE);

    private Timestamps() {}

    /** Reason why a number without a unit is not taken for milliseconds; null if it is. */
    static @Nullable String doubtAbout(String text) {
        if (!NUMBER.matcher(text).matches()) {
            return null;
        }
        BigDecimal number = new BigDecimal(text);
        String doubt = null;
        if (number.compareTo(SECONDS_START) >= 0 && number.compareTo(SECONDS_END) < 0) {
            doubt = "looks like seconds";
        } else if (number.stripTrailingZeros().scale() > 0) {
            doubt = "has a fraction";
        }
        return doubt == null
                ? null
                : "must be milliseconds since 1970, but %s %s".formatted(text, doubt);
    }

    /**
     * Reads the time of an event as milliseconds since 1970.
     *
     * @param unit of numbers
     * @throws IllegalArgumentException if it is no time; the message says what it must be
     */
    static long parse(String text, TimestampUnit unit) {
        boolean isNumber = NUMBER.matcher(text).matches();
        long millis =
                isNumber
                        ? unit.toMillis(new BigDecimal(text)).min(LAST).longValue()
                        : TimeText.millisOf(text);
        if (!TimeText.isOfEvents(millis)) {
            throw new IllegalArgumentException(
                    TimeText.outOfRange(text + (isNumber ? " " + unit + UNITS : "")));
        }
        return millis;
    }

    /** Converts a limit for the times of events from the command line. */
    static final class Converter implements ITypeConverter<Long> {
        @Override
        public Long convert(String text) {
            String doubt = doubtAbout(text);
            if (doubt != null) {
                throw new TypeConversionException(
                        "the time " + doubt + "; write a time like " + TimeText.EXAMPLE);
            }
            try {
                return TimeText.millisOf(text);
            } catch (IllegalArgumentException e) {
                throw new TypeConversionException("the time " + e.getMessage());
            }
        }
    }
}
