package io.sierra.client.internal.sql;

import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;

/**
 * Decides whether a SQL exception was caused by an event's data, such as a constraint violation or
 * an invalid value, rather than by an outage or a faulty statement.
 */
final class DataErrorClassifier {
    private static final List<String> STATE_PREFIXES =
            List.of(
                    "01", // warning, such as a truncation
                    "20", // no CASE branch for a value
                    "21", // several rows for a value
                    "22", // invalid value
                    "23", // constraint
                    "25P02", // an earlier error that the handler has swallowed
                    "27", // a trigger has already changed the row
                    "39004", // null value in a routine
                    "44", // view check
                    "45", // SIGNAL in a routine or trigger
                    "54001", // value nested too deeply
                    "P0", // RAISE in a routine or trigger
                    "SR001", // unknown spatial reference system
                    "SU001"); // unknown unit of length

    /** PostgreSQL's SQLSTATE for a value, row or index entry that is too large. */
    private static final String LIMIT_EXCEEDED = "54000";

    /**
     * PostgreSQL also uses that SQLSTATE when the database runs out of transaction ids, multixacts,
     * space for notifications, or block numbers. Only the message tells these limits apart.
     */
    private static final Pattern DATABASE_LIMIT =
            Pattern.compile("wraparound|VACUUM|(?i:multixact)|NOTIFY|4294967295");

    private static final String SYNTAX_ERROR = "42601";

    /** PostgreSQL reports a malformed value of these types like a malformed statement. */
    private static final Pattern PARSED_TYPE =
            Pattern.compile("in ts(query|vector):|jsonpath input");

    private DataErrorClassifier() {}

    static boolean includes(SQLException failure) {
        String state = Objects.toString(failure.getSQLState(), "");
        if (state.equals(LIMIT_EXCEEDED)) {
            return !DATABASE_LIMIT.matcher(serverMessage(failure)).find();
        }
        if (state.equals(SYNTAX_ERROR)) {
            return PARSED_TYPE.matcher(serverMessage(failure)).find();
        }
        return STATE_PREFIXES.stream().anyMatch(state::startsWith)
                || MySqlErrors.isDataError(failure);
    }

    /** Avoids the message of a batch, which quotes the statement and its values. */
    private static String serverMessage(SQLException failure) {
        return String.valueOf(
                Objects.requireNonNullElse(failure.getNextException(), failure).getMessage());
    }
}
