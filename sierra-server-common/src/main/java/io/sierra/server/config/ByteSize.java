package io.sierra.server.config;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses and formats sizes such as {@code 4096}, {@code 64KB}, {@code 256 MiB}, {@code 1g}. */
public final class ByteSize {
    private static final Pattern FORM =
            Pattern.compile("([0-9]{1,18}) ?([kmgt]?)(i?b)?", Pattern.CASE_INSENSITIVE);
    private static final String UNITS = "kmgt";

    private ByteSize() {}

    /**
     * Parses a size. KB and KiB both mean 1024 bytes, because buffers and files come in powers of
     * two, and "256MB" should equal the default segment size.
     *
     * @throws IllegalArgumentException if the text is malformed or the size overflows a long
     */
    public static long parse(String text) {
        Matcher matcher = FORM.matcher(text);
        if (!matcher.matches()) {
            throw new IllegalArgumentException(
                    "not a size: "
                            + text
                            + "; expected bytes, or a number with a unit such as 64KB");
        }
        String unit = matcher.group(2).toLowerCase(Locale.ROOT);
        int power = unit.isEmpty() ? 0 : UNITS.indexOf(unit) + 1;
        try {
            return Math.multiplyExact(Long.parseLong(matcher.group(1)), 1L << (10 * power));
        } catch (ArithmeticException e) {
            throw new IllegalArgumentException("size is too large: " + text, e);
        }
    }

    /** Returns the shortest exact form, for example {@code 256MB}. */
    public static String format(long bytes) {
        int power = 0;
        long value = bytes;
        while (power < UNITS.length() && value != 0 && value % 1024 == 0) {
            value /= 1024;
            power++;
        }
        return power == 0
                ? value + " bytes"
                : value + UNITS.substring(power - 1, power).toUpperCase(Locale.ROOT) + "B";
    }
}
