package io.sierra.client.internal.projection;

import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What the checkpoints of a projection record about its tables.
 *
 * @param schema the schema of the tables. Empty if it is that of the checkpoints, so that the
 *     definition survives a restore under another name
 * @param tables the unqualified names of the tables
 * @param filled the tables that had rows at the last commit
 */
record ReadModelDefinition(String schema, Set<String> tables, Set<String> filled) {
    /** The key of the note that stores the definition. */
    static final String NOTE = "tables";

    private static final String SCHEMA = "schema ";
    private static final String TABLE = "table ";
    private static final String FILLED = "filled ";

    static ReadModelDefinition parse(String text) {
        return new ReadModelDefinition(
                valuesOf(SCHEMA, text).findFirst().orElse(""),
                valuesOf(TABLE, text).collect(Collectors.toSet()),
                valuesOf(FILLED, text).collect(Collectors.toSet()));
    }

    private static Stream<String> valuesOf(String label, String text) {
        return text.lines()
                .filter(line -> line.startsWith(label))
                .map(line -> line.substring(label.length()));
    }

    /**
     * Returns the tables that had rows, and that are empty or replaced by empty ones in {@code
     * now}.
     */
    Stream<String> lostIn(ReadModelDefinition now) {
        boolean areReplaced =
                now.filled.isEmpty() && now.tables.stream().noneMatch(tables::contains);
        return filled.stream()
                .filter(table ->
                        areReplaced || (now.tables.contains(table) && !now.filled.contains(table)))
                .sorted();
    }

    /** Returns the stored format, in which each line has a label and a value. */
    @Override
    public String toString() {
        StringBuilder text = new StringBuilder(SCHEMA).append(schema);
        tables.stream().sorted().forEach(table -> text.append('\n').append(TABLE).append(table));
        filled.stream().sorted().forEach(table -> text.append('\n').append(FILLED).append(table));
        return text.toString();
    }
}
