package io.sierra.tools.format;

import io.sierra.protocol.argument.TimestampUnit;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The options that determine how the fields of an import file's records are interpreted, such as
 * the column mapping and the time zone. Thread-safe.
 *
 * @param unit null if a numeric timestamp must be plausible as milliseconds
 * @param zone null if a time must have an offset
 * @param fields by column name, the field that {@code --map} assigns
 * @param bytea null to reject hexadecimal text
 * @param isTable true for CSV, an array or mapped columns
 * @param isCsv true if all values are strings, even those that hold JSON
 * @param columns caches the meaning of each column; a concurrent map that is empty at first
 */
public record ImportParsingOptions(
        @Nullable TimestampUnit unit,
        @Nullable ZoneId zone,
        Map<String, String> fields,
        @Nullable Bytea bytea,
        boolean isTable,
        boolean isCsv,
        DateNormalizer dates,
        ImportValueOptions values,
        Map<String, Column> columns) {
    /** The fields that {@code --map} can assign. */
    public static final List<String> MAPPABLE =
            List.of(
                    "stream",
                    "name",
                    "timestamp",
                    "payload",
                    "metadata",
                    "event_id",
                    "partition_key",
                    "stream_version",
                    "payload_base64",
                    "metadata_base64");

    private static final int MAX_CACHED_COLUMNS = 1_000;
    private static final int MAX_CACHED_NAME_LENGTH = 100;

    /** What to do with a string in PostgreSQL's hexadecimal format. */
    public enum Bytea {
        DECODE,
        KEEP
    }

    /**
     * What a column of a file means.
     *
     * @param isIgnored true if {@code --ignore-field} names the field
     * @param resembledField the unmapped field from whose name an unknown column differs only in
     *     case and spaces, or {@link ImportField#UNKNOWN}
     * @param note tells the user that an unknown column is not imported
     */
    record Column(
            String name,
            ImportField field,
            boolean isIgnored,
            ImportField resembledField,
            String note) {}

    boolean isLiteral() {
        return values.isLiteral();
    }

    /** Returns the field that a column fills, or "" if the column is ignored. */
    String fieldOf(String column) {
        if (fields.isEmpty()) {
            return column;
        }
        return fields.getOrDefault(column, isUnmappedField(column) ? column : "");
    }

    private boolean isUnmappedField(String name) {
        return MAPPABLE.contains(name) && !fields.containsValue(name);
    }

    /** Returns the meaning of a column, which is cached because every line repeats the names. */
    Column column(String name) {
        Column column = columns.get(name);
        if (column == null) {
            ImportField field = ImportField.named(fieldOf(name));
            String normalized = CsvHeader.columnOf(name);
            column =
                    new Column(
                            name,
                            field,
                            values.ignores(field),
                            ImportField.named(isUnmappedField(normalized) ? normalized : ""),
                            "the column " + name + " is not imported");
            if (columns.size() < MAX_CACHED_COLUMNS && name.length() <= MAX_CACHED_NAME_LENGTH) {
                columns.put(name, column);
            }
        }
        return column;
    }
}
