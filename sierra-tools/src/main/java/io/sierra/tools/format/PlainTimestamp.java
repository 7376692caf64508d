package io.sierra.tools.format;

import java.time.DateTimeException;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A fast path for the form in which databases write times, {@code 2024-05-06 07:08:09.123456+02},
 * with or without the T, the fraction and the offset. The JDK's parser would take more time than
 * the rest of the line.
 */
final class PlainTimestamp {
    static final long OTHER_FORM = Long.MIN_VALUE;

    private static final int SECONDS_END = "2024-05-06T07:08:09".length();
    private static final int MAX_FRACTION_DIGITS = 9;

    private PlainTimestamp() {}

    /** Returns milliseconds since 1970, or {@link #OTHER_FORM}, also for an invalid time. */
    static long millisOf(String text, @Nullable ZoneId zone) {
        if (text.length() < SECONDS_END
                || text.charAt(4) != '-'
                || text.charAt(7) != '-'
                || (text.charAt(10) != 'T' && text.charAt(10) != ' ')
                || text.charAt(13) != ':'
                || text.charAt(16) != ':') {
            return OTHER_FORM;
        }
        int end = SECONDS_END;
        int millis = 0;
        if (text.startsWith(".", end)) {
            end++;
            for (int weight = 100, last = end + MAX_FRACTION_DIGITS;
                    end < last && isDigit(text, end);
                    weight /= 10) {
                millis += weight * (text.charAt(end++) - '0');
            }
        }
        try {
            LocalDateTime time =
                    LocalDateTime.of(
                            number(text, 0, 4),
                            number(text, 5, 7),
                            number(text, 8, 10),
                            number(text, 11, 13),
                            number(text, 14, 16),
                            number(text, 17, 19));
            ZoneOffset offset = end == text.length() ? offsetIn(zone, time) : offsetAt(text, end);
            return offset == null ? OTHER_FORM : time.toEpochSecond(offset) * 1000 + millis;
        } catch (DateTimeException _) {
            return OTHER_FORM;
        }
    }

    private static @Nullable ZoneOffset offsetIn(@Nullable ZoneId zone, LocalDateTime time) {
        List<ZoneOffset> offsets = zone == null ? List.of() : zone.getRules().getValidOffsets(time);
        return offsets.size() == 1 ? offsets.getFirst() : null;
    }

    /** Reads Z, +02 or +02:00 at the end of the text. */
    private static @Nullable ZoneOffset offsetAt(String text, int start) {
        int length = text.length() - start;
        char first = text.charAt(start);
        if (first == 'Z' && length == 1) {
            return ZoneOffset.UTC;
        }
        boolean hasMinutes = length == 6 && text.charAt(start + 3) == ':';
        if ((first != '+' && first != '-') || (length != 3 && !hasMinutes)) {
            return null;
        }
        int sign = first == '-' ? -1 : 1;
        return ZoneOffset.ofHoursMinutes(
                sign * number(text, start + 1, start + 3),
                hasMinutes ? sign * number(text, start + 4, start + 6) : 0);
    }

    private static int number(String text, int start, int end) {
        int number = 0;
        for (int i = start; i < end; i++) {
            if (!isDigit(text, i)) {
                throw new DateTimeException("not a digit");
            }
            number = 10 * number + text.charAt(i) - '0';
        }
        return number;
    }

    private static boolean isDigit(String text, int index) {
        return index < text.length() && text.charAt(index) >= '0' && text.charAt(index) <= '9';
    }
}
