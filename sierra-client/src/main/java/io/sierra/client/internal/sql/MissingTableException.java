package io.sierra.client.internal.sql;

import java.sql.SQLException;
import java.util.Arrays;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;

/** Reports that one of the client's tables does not exist, and how to recover. */
public final class MissingTableException extends SQLException {
    private static final long serialVersionUID = 1L;

    private static final String UNDEFINED_IN_POSTGRESQL = "42P01";

    /** The SQLSTATE prefix of MySQL and H2. */
    private static final String UNDEFINED_PREFIX = "42S0";

    /** The SQLSTATEs of PostgreSQL and H2 for a missing schema. */
    private static final Set<String> UNDEFINED_SCHEMA = Set.of("3F000", "90079");

    private MissingTableException(SqlDatabase.Table table, SQLException cause) {
        super(
                ("table %s is missing, probably because a migration tool has dropped it. Add the"
                     + " sierra_* tables to your migrations, and restore their rows and the read"
                     + " models from one backup. With empty sierra_* tables, reactions repeat all"
                     + " events, and projections must be rebuilt")
                        .formatted(table),
                cause.getSQLState(),
                cause);
    }

    /** Returns true if a statement has failed because any table does not exist. */
    public static boolean isReportedBy(SQLException failure) {
        String state = Objects.toString(failure.getSQLState(), "");
        return state.equals(UNDEFINED_IN_POSTGRESQL)
                || state.startsWith(UNDEFINED_PREFIX)
                || UNDEFINED_SCHEMA.contains(state);
    }

    /** Returns the failure itself, unless it reports that one of the client's tables is missing. */
    static SQLException explain(SQLException failure) {
        if (!isReportedBy(failure)) {
            return failure;
        }
        String message = String.valueOf(failure.getMessage()).toLowerCase(Locale.ROOT);
        return Arrays.stream(SqlDatabase.Table.values())
                .filter(table -> message.contains(table.toString()))
                .<SQLException>map(table -> new MissingTableException(table, failure))
                .findFirst()
                .orElse(failure);
    }
}
