package io.sierra.tools.format;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.tools.CommandFailedException;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Finds the header row of a CSV import file, which may follow a title or comments. The row and the
 * text above it hold the file's raw bytes, as ISO 8859-1.
 */
public record CsvHeader(String above, String row) {
    /**
     * Returns the first row, unless that row lacks the required columns and one other row has them.
     */
    public static CsvHeader find(String head, ImportParsingOptions syntax) {
        CsvHeader first = new CsvHeader("", head.stripLeading().lines().findFirst().orElse(""));
        CsvHeader second =
                new CsvHeader(
                        "",
                        head.lines().filter(row -> !row.isBlank()).skip(1).findFirst().orElse(""));
        boolean mayBeTitle =
                second.hasRequiredColumns(syntax)
                        && !second.fields(syntax).equals(first.fields(syntax));
        if (first.hasRequiredColumns(syntax) && !mayBeTitle) {
            return first;
        }
        List<String> rows =
                head.lines()
                        .filter(row -> new CsvHeader("", row).hasRequiredColumns(syntax))
                        .toList();
        if (rows.stream().distinct().count() > 1) {
            throw new CommandFailedException(
                    "several rows have the columns for stream and name; remove all rows above the"
                            + " header");
        }
        if (rows.isEmpty()) {
            return first;
        }
        String row = rows.getFirst();
        CsvHeader found =
                new CsvHeader(
                        head.split("(?<![^\r\n])" + Pattern.quote(row) + "(?![^\r\n])", 2)[0], row);
        if (found.hasDataAbove(head, syntax)) {
            throw new CommandFailedException(
                    "a row above the header in line %d looks like an event; move the header to the first line, or remove the rows above it"
                            .formatted(found.above.lines().count() + 1));
        }
        return found;
    }

    /** Returns a column's name, which is that of a field if only case and spaces differ. */
    static String columnOf(String cell) {
        String lower = cell.strip().toLowerCase(Locale.ROOT).replace(' ', '_');
        return ImportParsingOptions.MAPPABLE.contains(lower) ? lower : cell.strip();
    }

    char separator() {
        return Stream.of(',', ';', '\t', '|')
                .max(Comparator.comparingLong(c -> row.chars().filter(next -> next == c).count()))
                .orElseThrow();
    }

    /**
     * Returns true if a row above has all columns, a stream and a name. If all rows below have a
     * time, that row needs a time too.
     */
    private boolean hasDataAbove(String head, ImportParsingOptions syntax) {
        List<String> fields = fields(syntax);
        int time = fields.indexOf("timestamp");
        Predicate<String[]> hasTime = cells -> time >= 0 && cells[time].matches("(?s).*\\d.*");
        List<String[]> below =
                eventsIn(head.substring(above.length() + row.length()), fields).toList();
        boolean needsTime = !below.isEmpty() && below.stream().allMatch(hasTime);
        return eventsIn(above, fields).anyMatch(cells -> !needsTime || hasTime.test(cells));
    }

    /** Omits comments, and prose, which unlike the header has a space after each separator. */
    private Stream<String[]> eventsIn(String text, List<String> fields) {
        String separator = String.valueOf(separator());
        return text.replaceAll("\"[^\"]*\"", "0")
                .lines()
                .filter(line -> !line.matches("(?s)(#+|--|//) .*"))
                .filter(line ->
                        row.contains(separator + " ")
                                || line.replace(separator + " ", "").contains(separator))
                .map(line -> line.split("[" + separator + "]", -1))
                .filter(cells ->
                        cells.length >= fields.size()
                                && !cells[fields.indexOf("stream")].isBlank()
                                && !cells[fields.indexOf("name")].isBlank());
    }

    public boolean hasRequiredColumns(ImportParsingOptions syntax) {
        return !row.replace("\"", "").matches("(?s)#.*:.*") // a comment that describes the columns
                && fields(syntax).containsAll(List.of("stream", "name"));
    }

    private List<String> fields(ImportParsingOptions syntax) {
        String text = new String(row.getBytes(ISO_8859_1), UTF_8).replace("\"", "");
        List<String> columns =
                Stream.of(text.split("[" + separator() + "]", -1))
                        .map(CsvHeader::columnOf)
                        .toList();
        Map<String, String> aliases = ServerReplyFieldMapping.aliasesIn(columns, syntax);
        return columns.stream()
                .map(column -> aliases.getOrDefault(column, syntax.fieldOf(column)))
                .toList();
    }
}
