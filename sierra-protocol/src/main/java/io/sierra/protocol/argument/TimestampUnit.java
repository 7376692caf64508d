package io.sierra.protocol.argument;

import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.function.BiFunction;

/**
 * The unit of a number that counts time since 1970, and the check that a number is in that unit: it
 * must give a year from 1980 to 2299. Numbers in other units, minutes, day numbers and dates
 * without separators fall outside that range.
 */
public enum TimestampUnit {
    SECONDS("s", 3, 1980),
    MILLISECONDS("ms", 0, 1980),
    MICROSECONDS("us", -3, 1980),
    /** Starts later, because .NET ticks would give the years 1989 to 1991. */
    NANOSECONDS("ns", -6, 1992);

    private static final int LAST_YEAR = 2299;
    private static final long END_MILLIS = startOf(LAST_YEAR + 1);

    /** Only a time from here until next year is evidence enough to suggest another unit. */
    private static final long RECENT_MILLIS = startOf(2000);

    private static final Duration YEAR = Duration.ofDays(365);
    private static final BigDecimal MAX_MILLIS = BigDecimal.valueOf(Long.MAX_VALUE);

    private final String symbol;
    private final int powerOfTen;
    private final int firstYear;
    private final long startMillis;

    /** The power of ten converts this unit to milliseconds. */
    TimestampUnit(String symbol, int powerOfTen, int firstYear) {
        this.symbol = symbol;
        this.powerOfTen = powerOfTen;
        this.firstYear = firstYear;
        startMillis = startOf(firstYear);
    }

    static long startOf(int year) {
        return Instant.parse(year + "-01-01T00:00:00Z").toEpochMilli();
    }

    /** Converts a number in this unit to whole milliseconds, capped at 2^63 - 1. */
    public long toMillis(BigDecimal number) {
        return number.scaleByPowerOfTen(powerOfTen).min(MAX_MILLIS).longValue();
    }

    /** Returns true if a number in this unit may mean this time. Zero is the same in all units. */
    public boolean isPlausible(long millis) {
        return millis == 0 || (millis >= startMillis && millis < END_MILLIS);
    }

    /**
     * Explains why a number is not {@linkplain #isPlausible plausible}. The text follows the name
     * of the argument or field.
     *
     * @param advice says what to do if the number is in the given unit, and means the given time
     */
    public String problemWith(
            BigDecimal number, BiFunction<TimestampUnit, Instant, String> advice) {
        String problem = "must be " + word() + " since 1970, but " + number.toPlainString();
        long recentEndMillis = Instant.now().plus(YEAR).toEpochMilli();
        for (TimestampUnit other : values()) {
            long millis = other.toMillis(number);
            if (millis >= RECENT_MILLIS && millis < recentEndMillis) {
                Instant time = Instant.ofEpochMilli(millis);
                return "%s looks like %s, which give %s; if that is the time, %s"
                        .formatted(problem, other.word(), time, advice.apply(other, time));
            }
        }
        return "%s gives no year from %s to %s; write the time in ISO 8601, like %s"
                .formatted(problem, firstYear, LAST_YEAR, TimeArgument.EXAMPLE);
    }

    private String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    @Override
    public String toString() {
        return symbol;
    }
}
