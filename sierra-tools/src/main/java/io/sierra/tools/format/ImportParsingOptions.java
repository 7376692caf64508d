package io.sierra.tools.format;

import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The options that determine how the fields of an import file's records are interpreted, such as
 * the column mapping and the time zone.
 *
 * @param unit null if a numeric timestamp must be plausible as milliseconds
 * @param zone null if a time must have an offset
 * @param fields by column name, the field that {@code --map} assigns
 * @param bytea null to keep hexadecimal text unless it encodes a JSON object
 * @param isTable true for CSV, an array or mapped columns
 * @param isCsv true if all values are strings, even those that hold JSON
 */
public record ImportParsingOptions(
        @Nullable TimestampUnit unit,
        @Nullable ZoneId zone,
        Map<String, String> fields,
        @Nullable Bytea bytea,
        boolean isTable,
        boolean isCsv,
        DateNormalizer dates) {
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

    /** What to do with a string in PostgreSQL's hexadecimal format. */
    public enum Bytea {
        DECODE,
        KEEP
    }

    /** Returns the field that a column fills, or "" if the column is ignored. */
    String fieldOf(String column) {
        if (fields.isEmpty()) {
            return column;
        }
        return fields.getOrDefault(
                column, MAPPABLE.contains(column) && !fields.containsValue(column) ? column : "");
    }
}
