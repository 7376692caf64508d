package io.sierra.tools.format;

import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * Lets an import accept events that were saved from the server's replies, whose field names and
 * encodings differ from those of an export.
 *
 * @param aliases by column, the required field for which that column stands in
 * @param encodings by field, the value of {@code payload_encoding} or {@code metadata_encoding}
 */
record ServerReplyFieldMapping(Map<String, String> aliases, Map<String, String> encodings) {
    /** For a line in the format of an export. */
    static final ServerReplyFieldMapping NONE = new ServerReplyFieldMapping(Map.of(), Map.of());

    private static final Map<String, String> ALIASES =
            Map.of("stream_id", "stream", "event_name", "name");
    private static final Map<String, String> ENCODED_FIELDS =
            Map.of("payload_encoding", "payload", "metadata_encoding", "metadata");
    private static final Set<String> ENCODINGS = Set.of("json", "text", "base64");
    private static final Set<String> IGNORED =
            Set.of("transaction_id", "subscription_id", "cursor");

    /** Returns, by column, the required fields that neither a column nor {@code --map} provides. */
    static Map<String, String> aliasesIn(List<String> columns, ImportParsingOptions syntax) {
        Map<String, String> aliases = new HashMap<>();
        for (String column : columns) {
            String field =
                    ALIASES.get(
                            syntax.isCsv()
                                    ? column.toLowerCase(Locale.ROOT).replace(' ', '_')
                                    : column);
            if (field != null
                    && !columns.contains(field)
                    && !syntax.fields().containsKey(column)
                    && !syntax.fields().containsValue(field)) {
                aliases.put(column, field);
            }
        }
        return aliases;
    }

    static boolean hasEncodings(List<String> columns) {
        return columns.stream().anyMatch(ENCODED_FIELDS::containsKey);
    }

    /** Reads the encodings of a line. */
    static ServerReplyFieldMapping read(Map<String, String> aliases, JsonMembers line)
            throws IOException, BadLineException {
        Map<String, String> encodings = new HashMap<>();
        for (String name = line.nextName(); name != null; name = line.nextName()) {
            String field = ENCODED_FIELDS.get(name);
            if (line.token() != JsonToken.VALUE_NULL && field != null) {
                if (!ENCODINGS.contains(line.text())) {
                    throw new BadLineException(field + "_encoding must be json, text or base64");
                }
                encodings.put(field, line.text());
            }
        }
        return new ServerReplyFieldMapping(aliases, encodings);
    }

    ImportField fieldOf(ImportParsingOptions.Column column) {
        String alias = aliases.get(column.name());
        return alias == null ? column.field() : ImportField.named(alias);
    }

    /** Returns true for a column of a reply that has nothing to store. */
    boolean ignores(String column) {
        return !aliases.isEmpty()
                && (IGNORED.contains(column) || ENCODED_FIELDS.containsKey(column));
    }

    boolean isBase64(ImportField field) {
        return "base64".equals(encodings.get(field.toString()));
    }

    boolean isJson(ImportField field) {
        return "json".equals(encodings.get(field.toString()));
    }
}
