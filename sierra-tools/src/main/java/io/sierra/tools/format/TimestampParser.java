package io.sierra.tools.format;

import io.sierra.protocol.argument.TimeArgument;
import io.sierra.protocol.argument.TimestampUnit;
import io.sierra.protocol.id.TextExcerpt;
import io.sierra.server.text.TimeParser;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Parses the times in import files and on the command line into milliseconds since 1970. */
public final class TimestampParser {
    private static final Pattern NUMBER = Pattern.compile("\\d{1,40}(\\.\\d{1,40})?");

    private TimestampParser() {}

    public static boolean isNumber(String text) {
        return NUMBER.matcher(text).matches();
    }

    /**
     * Parses the timestamp of a line.
     *
     * @param unit the unit of a number. With null, the number must be plausible as milliseconds;
     *     explicit milliseconds are the way to store any number
     */
    static long parse(String text, @Nullable TimestampUnit unit, ImportParsingOptions syntax)
            throws BadLineException {
        long millis = PlainTimestamp.millisOf(text, syntax.zone());
        if (millis == PlainTimestamp.OTHER_FORM) {
            millis = isNumber(text) ? parseNumber(text, unit) : parseDate(text, syntax);
        }
        return requireOfEvents(millis, text);
    }

    /** Like {@link #parse(String, TimestampUnit, ImportParsingOptions)}, for a JSON integer. */
    static long parse(long number, @Nullable TimestampUnit unit, ImportParsingOptions syntax)
            throws BadLineException {
        boolean isMillis = unit == null || unit == TimestampUnit.MILLISECONDS;
        return isMillis
                        && TimestampUnit.MILLISECONDS.isPlausible(number)
                        && TimeParser.isValidEventTime(number)
                ? number
                : parse(Long.toString(number), unit, syntax);
    }

    private static long parseNumber(String text, @Nullable TimestampUnit given)
            throws BadLineException {
        TimestampUnit unit = given == null ? TimestampUnit.MILLISECONDS : given;
        BigDecimal number = new BigDecimal(text);
        long millis = unit.toMillis(number);
        boolean isAnyNumber =
                given == TimestampUnit.MILLISECONDS && TimeParser.isValidEventTime(millis);
        if (isAnyNumber || number.signum() == 0) {
            return millis;
        }
        if (text.startsWith("0")) { // such as the date 01022024140500
            throw new BadLineException(
                    "timestamp %s starts with 0; write the time in ISO 8601, like %s"
                            .formatted(text, TimeArgument.EXAMPLE));
        }
        if (millis == 0 || !unit.isPlausible(millis)) {
            throw new BadLineException(
                    "timestamp " + unit.problemWith(number, TimestampParser::adviceFor));
        }
        return millis;
    }

    /** Never suggests explicit milliseconds, which would admit other lines in any unit. */
    private static String adviceFor(TimestampUnit unit, Instant time) {
        return (unit == TimestampUnit.MILLISECONDS
                        ? "omit --timestamps"
                        : "pass --timestamps " + unit)
                + " (a file can have only one unit)";
    }

    private static long parseDate(String text, ImportParsingOptions syntax)
            throws BadLineException {
        if (ForeignValues.isRounded(text)) {
            throw new BadLineException(ForeignValues.rounded(ImportField.TIMESTAMP, text));
        }
        String iso = syntax.dates().toIso(text);
        try {
            return TimeParser.parseMillis(
                    iso.replace(" UTC", "Z").replace(" +", "+").replace(" -", "-"), syntax.zone());
        } catch (IllegalArgumentException e) {
            String problem = String.valueOf(e.getMessage());
            if (problem.contains(", not ")) {
                problem = problem.split("(?<=, not )", 2)[0] + TextExcerpt.of(text);
            }
            String hint =
                    problem.startsWith("must have an offset")
                            ? "; specify the zone, for example with --timezone UTC"
                            : "";
            throw new BadLineException("timestamp " + problem + hint, e);
        }
    }

    private static long requireOfEvents(long millis, String text) throws BadLineException {
        if (!TimeParser.isValidEventTime(millis)) {
            throw new BadLineException(
                    "timestamp " + TimeParser.outOfRangeError(TextExcerpt.of(text)));
        }
        return millis;
    }

    /**
     * Parses the start or end of a selection by time, as the server does.
     *
     * @throws IllegalArgumentException with a message that follows the name of the option
     */
    public static long parseBound(String text) {
        String problem =
                isNumber(text) ? TimeArgument.problemWithBound(new BigDecimal(text)) : null;
        if (problem != null) {
            throw new IllegalArgumentException(problem);
        }
        return TimeParser.parseMillis(text);
    }

    /** Parses the arguments of {@code --from-time} and {@code --to-time}. */
    public static final class Converter implements ITypeConverter<Long> {
        @Override
        public Long convert(String text) {
            try {
                return parseBound(text);
            } catch (IllegalArgumentException e) {
                throw new TypeConversionException("the time " + e.getMessage());
            }
        }
    }

    /** Parses the argument of {@code --timestamps}. */
    public static final class UnitConverter implements ITypeConverter<TimestampUnit> {
        @Override
        public TimestampUnit convert(String text) {
            List<TimestampUnit> units = List.of(TimestampUnit.values());
            for (TimestampUnit unit : units) {
                if (unit.toString().equalsIgnoreCase(text)) {
                    return unit;
                }
            }
            String names = units.stream().map(String::valueOf).collect(Collectors.joining(", "));
            throw new TypeConversionException("'%s' must be one of %s".formatted(text, names));
        }
    }
}
