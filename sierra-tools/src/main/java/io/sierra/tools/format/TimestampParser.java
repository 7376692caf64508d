package io.sierra.tools.format;

import io.sierra.server.text.TimeParser;
import java.math.BigDecimal;
import java.time.ZoneId;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * Parses a timestamp given as Unix milliseconds or in ISO 8601, like {@link TimeParser}, but
 * rejects numbers that seem to be in another unit, such as seconds.
 */
public final class TimestampParser {
    /** Matches numbers short enough to be converted from any unit. */
    private static final Pattern NUMBER = Pattern.compile("\\d{1,19}(\\.\\d{1,9})?");

    /**
     * Numbers from here to {@link #SECONDS_END} are assumed to be seconds (1973 to 5138). As
     * milliseconds they would be before March 1973, which is implausible for an event.
     */
    private static final BigDecimal SECONDS_START = BigDecimal.valueOf(100_000_000L);

    private static final BigDecimal SECONDS_END = BigDecimal.valueOf(100_000_000_000L);

    /** As milliseconds, these numbers would be in 1970, or far from the present with a time. */
    private static final Pattern COMPACT_DATE =
            Pattern.compile(
                    Stream.of(
                                    "(?:19|2[0-2])YMD(?:\\d{4}|\\d{6})?", // 20240131[1405[00]]
                                    "20YMD(?:[0-2]\\d|\\d{9})", // with hours or milliseconds
                                    "YMD(?:\\d{6})?(?<!^[^12]\\d{11})", // 240131[140500]
                                    "(?:DM|MD)(?:19|20)Y(?:\\d{4}|\\d{6})?", // 31012024[1405[00]]
                                    "[1-9](?:M|D)(?:19|20)Y", // without the leading zero
                                    "(?:DM|MD)Y", // 310124
                                    "19[7-9]\\d|20(?!00)Y", // 2024
                                    "(?:19|20)YM", // 202401
                                    "20Y(?!000)[0-3]\\d\\d") // 2024031, the day of the year
                            .collect(Collectors.joining("|", "(?:", ")(?:\\.0+)?"))
                            .replace("Y", "\\d\\d")
                            .replace("M", "(?:0[1-9]|1[0-2])")
                            .replace("D", "(?:0[1-9]|[12]\\d|3[01])"));

    /** The days since 1900 with which spreadsheets store the dates from 1927 to 2173. */
    private static final Pattern DAY_NUMBER = Pattern.compile("\\d{5}([.,]\\d+)?");

    static final String UNIT_HINT = "; specify the unit with --timestamps s, ms, us or ns";

    private static final BigDecimal MAX_MILLIS = BigDecimal.valueOf(Long.MAX_VALUE);

    private TimestampParser() {}

    /** Returns true for 13 digits that start with 1 (2001 to 2033), which no form of a date has. */
    static boolean isPlainMillis(String text) {
        boolean isPlain = text.length() == 13 && text.charAt(0) == '1';
        for (int i = 1; isPlain && i < text.length(); i++) {
            isPlain = text.charAt(i) >= '0' && text.charAt(i) <= '9';
        }
        return isPlain;
    }

    /** Returns why a number is unlikely to be in milliseconds, or null if it is plausible. */
    static @Nullable String unitProblemOf(String text) {
        String date = dateKindOf(text);
        if (date != null) {
            return "must be milliseconds since 1970, but %s looks like %s".formatted(text, date);
        }
        return scaleProblemOf(text);
    }

    private static @Nullable String scaleProblemOf(String text) {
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

    /** Returns what an import can do about a {@link #unitProblemOf problem with the unit}. */
    static String hintFor(String text) {
        return dateKindOf(text) == null
                ? UNIT_HINT
                : "; write dates like 2024-05-06, or add --timestamps ms if the number is"
                        + " milliseconds";
    }

    private static @Nullable String dateKindOf(String text) {
        if (DAY_NUMBER.matcher(text).matches()) {
            return "the day number of a spreadsheet";
        }
        return COMPACT_DATE.matcher(text).matches() ? "a date without separators" : null;
    }

    /** Parses a timestamp into Unix milliseconds; throws IllegalArgumentException if invalid. */
    static long parse(String text, TimestampUnit unit, @Nullable ZoneId zone) {
        boolean isNumber = NUMBER.matcher(text).matches();
        long millis =
                isNumber
                        ? unit.toMillis(new BigDecimal(text)).min(MAX_MILLIS).longValue()
                        : TimeParser.millisOf(
                                text.replace(" UTC", "Z").replace(" +", "+").replace(" -", "-"),
                                zone);
        if (!TimeParser.isOfEvents(millis)) {
            throw new IllegalArgumentException(
                    TimeParser.outOfRange(text + (isNumber ? " " + unit + UNIT_HINT : "")));
        }
        return millis;
    }

    /** Parses the arguments of {@code --from-time} and {@code --to-time}. */
    public static final class Converter implements ITypeConverter<Long> {
        @Override
        public Long convert(String text) {
            // Shorter numbers stay valid, because export has no option for the unit.
            String problem = text.matches("20\\d{6,}") ? unitProblemOf(text) : scaleProblemOf(text);
            if (problem != null) {
                throw new TypeConversionException(
                        "the time " + problem + "; write a time like " + TimeParser.EXAMPLE);
            }
            try {
                return TimeParser.millisOf(text);
            } catch (IllegalArgumentException e) {
                throw new TypeConversionException("the time " + e.getMessage());
            }
        }
    }
}
