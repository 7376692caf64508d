package io.sierra.tools.format;

import io.sierra.tools.CommandFailedException;
import java.time.Month;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Converts the dates of one import file from common local formats to ISO 8601. It infers whether
 * the day or the month comes first, and applies that order to the whole file. Thread-safe.
 */
public final class DateNormalizer {
    private static final String REST = "(?<rest>[Tt\\h,:].*)?";
    private static final Pattern YEAR_LAST =
            Pattern.compile("(\\d\\d?)([-/]|\\. ?)(\\d\\d?)\\2(?<year>\\d{4})" + REST);
    private static final Pattern SHORT_YEAR =
            Pattern.compile("\\d\\d?([-/. ])\\w{1,3}\\1\\d\\d" + REST);
    private static final List<Pattern> UNAMBIGUOUS =
            List.of(
                    form("YEAR([-/]|\\. ?)(?<month>\\d\\d?)\\2DAY\\.?" + REST),
                    form("YEAR年(?<month>\\d\\d?)月DAY日" + REST),
                    form("DAY_*NAME_*YEAR" + REST),
                    form("NAME_+DAY_+YEAR" + REST),
                    form("YEAR_+NAME_+DAY" + REST),
                    form("NAME_+DAY(?<rest> .*) YEAR"));
    private static final Pattern TIME =
            Pattern.compile(
                    "(?i)[T\\h,:]\\h?(?:at )?(\\d\\d?)(:[\\d:.,]+)(?:\\h?([AP])\\.?M\\.?)?(.*)");
    private static final int MONTHS = 12;

    /** Parses the whole file, or does nothing if the file can be read only once. */
    private @Nullable Runnable search;

    /** The first date that shows the order of day and month. */
    private @Nullable String example;

    private boolean isDayFirst;
    private boolean dependsOnOrder;

    /** The search must parse on the calling thread, because other threads wait for its result. */
    public DateNormalizer(Runnable search) {
        this.search = search;
    }

    /** Returns true if a date had day and month as numbers before the year. */
    public synchronized boolean dependsOnOrder() {
        return dependsOnOrder;
    }

    /** Returns the text unchanged if it has none of the known forms. */
    String toIso(String text) throws BadLineException {
        Matcher date = YEAR_LAST.matcher(text);
        if (date.matches()) {
            int first = Integer.parseInt(date.group(1));
            int second = Integer.parseInt(date.group(3));
            return isDayFirst(first, second, text)
                    ? iso(date, second, first)
                    : iso(date, first, second);
        }
        for (Pattern form : UNAMBIGUOUS) {
            if (date.usePattern(form).matches() && monthOf(date.group("month")) > 0) {
                return iso(date, monthOf(date.group("month")), Integer.parseInt(date.group("day")));
            }
        }
        if (date.usePattern(SHORT_YEAR).matches()) {
            throw new BadLineException(
                    "timestamp %s is ambiguous, because its year has two digits; write the dates like 2024-01-31"
                            .formatted(text));
        }
        return text;
    }

    /** Compiles a date that may follow a weekday. An underscore stands for a separator. */
    private static Pattern form(String date) {
        return Pattern.compile(
                "(?i)(?:(?:mon|tue|wed|thu|fri|sat|sun)[a-z]*,? )?"
                        + date.replace("YEAR", "(?<year>\\d{4})")
                                .replace("NAME", "(?<month>[a-z]{3,9})")
                                .replace("DAY", "(?<day>\\d\\d?)(?:st|nd|rd|th)?")
                                .replace("_", "[-/.,\\h]"));
    }

    private synchronized boolean isDayFirst(int first, int second, String text)
            throws BadLineException {
        dependsOnOrder = true;
        boolean isValid = Math.min(first, second) <= MONTHS && Math.max(first, second) <= 31;
        if (first == second || !isValid) {
            return true;
        }
        if (first > MONTHS || second > MONTHS) {
            if (example == null) {
                example = text;
                isDayFirst = first > MONTHS;
            } else if (isDayFirst != (first > MONTHS)) {
                // Not a bad line to skip, because other dates may be misread.
                throw new CommandFailedException(
                        "the timestamps %s and %s have day and month in different orders; write the dates like 2024-01-31"
                                .formatted(example, text));
            }
        } else if (example == null && search != null) {
            Runnable once = search;
            search = null;
            once.run();
        }
        if (example == null) {
            throw new BadLineException(
                    "timestamp %s is ambiguous, because no date of the file, or no earlier date of a pipe, shows whether the day or the month comes first; write the dates like 2024-01-31"
                            .formatted(text));
        }
        return isDayFirst;
    }

    /** Returns the month of a number or of an English name, or 0. */
    private static int monthOf(String text) {
        return Character.isDigit(text.charAt(0))
                ? Integer.parseInt(text)
                : Stream.of(Month.values())
                        .filter(month -> month.name().startsWith(text.toUpperCase(Locale.ROOT)))
                        .mapToInt(Month::getValue)
                        .sum();
    }

    private static String iso(Matcher date, int month, int day) {
        String iso = date.group("year") + "-" + padded(month) + "-" + padded(day);
        if (date.group("rest") == null) {
            return iso;
        }
        Matcher time = TIME.matcher(date.group("rest"));
        if (!time.matches() || (time.group(3) != null && Integer.parseInt(time.group(1)) > 12)) {
            return iso + date.group("rest");
        }
        int hour = Integer.parseInt(time.group(1));
        if (time.group(3) != null) {
            hour = hour % 12 + (time.group(3).equalsIgnoreCase("P") ? 12 : 0);
        }
        String zone =
                time.group(4).toUpperCase(Locale.ROOT).replace("GMT", "UTC").replace(" Z", "Z");
        return iso + " " + padded(hour) + time.group(2).replace(',', '.') + zone;
    }

    private static String padded(int number) {
        return (number < 10 ? "0" : "") + number;
    }
}
