package io.sierra.server.cli.transfer;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.server.cli.tool.CommandFailedException;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The header row of a CSV file, and the text above that row. Both are bytes as ISO 8859-1. */
record CsvHeader(String above, String row) {
    /**
     * Returns the first row, unless that row lacks the required columns and one other row has them.
     */
    static CsvHeader find(String head, LineSyntax syntax) {
        CsvHeader first = new CsvHeader("", head.stripLeading().lines().findFirst().orElse(""));
        if (first.hasRequiredColumns(syntax)) {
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
        return rows.isEmpty()
                ? first
                : new CsvHeader(
                        head.split(
                                        "(?<![^\r\n])"
                                                + Pattern.quote(rows.getFirst())
                                                + "(?![^\r\n])",
                                        2)[0],
                        rows.getFirst());
    }

    /** Returns a column's name, which is that of a field if only case and spaces differ. */
    static String columnOf(String cell) {
        String lower = cell.strip().toLowerCase(Locale.ROOT).replace(' ', '_');
        return LineSyntax.MAPPABLE.contains(lower) ? lower : cell.strip();
    }

    char separator() {
        return Stream.of(',', ';', '\t', '|')
                .max(Comparator.comparingLong(c -> row.chars().filter(next -> next == c).count()))
                .orElseThrow();
    }

    private boolean hasRequiredColumns(LineSyntax syntax) {
        String text = new String(row.getBytes(ISO_8859_1), UTF_8).replace("\"", "");
        return !text.matches("#.*:.*") // a comment that describes the columns
                && Stream.of(text.split("[" + separator() + "]", -1))
                        .map(cell -> syntax.fieldOf(columnOf(cell)))
                        .toList()
                        .containsAll(List.of("stream", "name"));
    }
}
