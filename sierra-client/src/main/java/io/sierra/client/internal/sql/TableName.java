package io.sierra.client.internal.sql;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The name of an application's table.
 *
 * @param sql the name as a statement contains it, with any qualifier and quotes
 * @param schema the qualifier; null if there is none
 * @param table the unqualified name. Like {@code schema}, it has no quotes, and is in lower case
 *     unless it was quoted
 */
public record TableName(String sql, @Nullable String schema, String table) {
    private static final String IDENTIFIER = "([\\p{L}\\p{N}_$]+|\"[^\"\\n]+\"|`[^`\\n]+`)";
    private static final Pattern SYNTAX =
            Pattern.compile("(?:" + IDENTIFIER + "\\.)?" + IDENTIFIER);

    /** Parses a name such as {@code orders} or {@code tenant."Orders"}. */
    public static TableName parse(String sql) {
        Matcher parts = SYNTAX.matcher(sql);
        if (!parts.matches()) {
            throw new IllegalArgumentException(
                    "a table must be named as in SQL, such as orders or tenant.orders, but got \"%s\""
                            .formatted(sql));
        }
        String schema = parts.group(1);
        return new TableName(
                sql, schema == null ? null : normalize(schema), normalize(parts.group(2)));
    }

    /** Qualifies an unqualified name with a schema, which is written as in SQL. */
    TableName in(String qualifier) {
        return new TableName(qualifier + "." + sql, normalize(qualifier), table);
    }

    private static String normalize(String identifier) {
        return identifier.startsWith("\"") || identifier.startsWith("`")
                ? identifier.substring(1, identifier.length() - 1)
                : identifier.toLowerCase(Locale.ROOT);
    }

    @Override
    public String toString() {
        return sql;
    }
}
