package io.sierra.server.cli.transfer;

import io.sierra.server.text.TimeText;
import java.math.BigDecimal;
import java.time.ZoneId;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Parses timestamps like {@link TimeText}, but rejects numbers that seem to be in another unit. */
final class TimestampParser {
    /** Matches numbers short enough to be converted from any unit. */
    private static final Pattern NUMBER = Pattern.compile("\\d{1,19}(\\.\\d{1,9})?");

    /**
     * Numbers from here to {@link #SECONDS_END} are assumed to be seconds (1973 to 5138). As
     * milliseconds they would be before March 1973, which is implausible for an event.
     */
    private static final BigDecimal SECONDS_START = BigDecimal.valueOf(100_000_000L);

    private static final BigDecimal SECONDS_END = BigDecimal.valueOf(100_000_000_000L);

    static final String UNIT_HINT = "; specify the unit with --timestamps s, ms, us or ns";

    private static final BigDecimal MAX_MILLIS = BigDecimal.valueOf(Long.MAX_VALUE);

    private TimestampParser() {}

    /** Returns why a number is unlikely to be in milliseconds, or null if it is plausible. */
    static @Nullable String unitProblemOf(String text) {
        if (!NUMBER.matcher(text).matches()) {
            return null;
        }
        BigDecimal number = new BigDecimal(text);
        String problem = null;
        if (number.compareTo(SECONDS_START) >= 0 && number.compareTo(SECONDS_END) < 0) {
            problem = "looks like seconds";
        } else if (number.stripTrailingZeros().scale() > 0) {
            problem = "has a fraction";
        }
        return problem == null
                ? null
                : "must be milliseconds since 1970, but %s %s".formatted(text, problem);
    }

    /** Parses a timestamp into Unix milliseconds; throws IllegalArgumentException if invalid. */
    static long parse(String text, TimestampUnit unit, @Nullable ZoneId zone) {
        boolean isNumber = NUMBER.matcher(text).matches();
        long millis =
                isNumber
                        ? unit.toMillis(new BigDecimal(text)).min(MAX_MILLIS).longValue()
                        : TimeText.millisOf(
                                text.replace(" UTC", "Z").replace(" +", "+").replace(" -", "-"),
                                zone);
        if (!TimeText.isOfEvents(millis)) {
            throw new IllegalArgumentException(
                    TimeText.outOfRange(text + (isNumber ? " " + unit + UNIT_HINT : "")));
        }
        return millis;
    }

    /** Parses the arguments of {@code --from-time} and {@code --to-time}. */
    static final class Converter implements ITypeConverter<Long> {
        @Override
        public Long convert(String text) {
            String problem = unitProblemOf(text);
            if (problem != null) {
                throw new TypeConversionException(
                        "the time " + problem + "; write a time like " + TimeText.EXAMPLE);
            }
            try {
                return TimeText.millisOf(text);
            } catch (IllegalArgumentException e) {
                throw new TypeConversionException("the time " + e.getMessage());
            }
        }
    }
}
