package io.sierra.server.text;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses durations such as {@code +1.5s}, {@code +1h30m} and, in ISO 8601, {@code PT30M}. */
public final class DurationParser {
    private static final String FRACTION = "(?:\\.\\d{1,20})?";
    private static final Pattern PARTS =
            Pattern.compile(
                    "\\+(?=.)(?:(\\d{1,9}#)d)?(?:(\\d{1,9}#)h)?(?:(\\d{1,9}#)m)?(?:(\\d{1,12}#)s)?(?:(\\d{1,15}#)ms)?"
                            .replace("#", FRACTION));
    private static final long[] UNIT_MILLIS = {86_400_000, 3_600_000, 60_000, 1_000, 1};

    private DurationParser() {}

    /** Returns the duration in milliseconds, rounded up; -1 if it is malformed or negative. */
    public static long parseMillis(String text) {
        Matcher parts = PARTS.matcher(text);
        if (parts.matches()) {
            BigDecimal millis = BigDecimal.ZERO;
            for (int i = 0; i < UNIT_MILLIS.length; i++) {
                String count = parts.group(i + 1);
                if (count != null) {
                    millis =
                            millis.add(
                                    new BigDecimal(count)
                                            .multiply(BigDecimal.valueOf(UNIT_MILLIS[i])));
                }
            }
            return millis.setScale(0, RoundingMode.CEILING).longValueExact();
        }
        try {
            Duration duration = Duration.parse(text);
            return duration.isNegative() ? -1 : duration.plusNanos(999_999).toMillis();
        } catch (DateTimeParseException | ArithmeticException _) {
            return -1;
        }
    }
}
