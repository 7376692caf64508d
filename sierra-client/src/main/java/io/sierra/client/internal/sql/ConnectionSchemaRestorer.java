package io.sierra.client.internal.sql;

import java.sql.Connection;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * Switches a JDBC connection back to its original database schema if the application's statements
 * have selected another one. The client finds its tables through that schema, so a change would
 * misdirect the checkpoints of this transaction, and of later transactions on the pooled
 * connection. Each instance belongs to one transaction.
 */
public final class ConnectionSchemaRestorer {
    private final Connection connection;
    private final SqlDialect dialect;

    /** The schema with which the transaction began; null before the first call. */
    private @Nullable String original;

    /** The schema that the latest call has selected; null if the call changed nothing. */
    private @Nullable String selected;

    /** Statements of the application. */
    @FunctionalInterface
    public interface Statements {
        void run() throws Exception;
    }

    public ConnectionSchemaRestorer(Connection connection, SqlDialect dialect) {
        this.connection = connection;
        this.dialect = dialect;
    }

    /** Runs the statements, and then restores the schema. */
    public void call(Statements statements) throws Exception {
        String before = original == null ? dialect.schema(connection) : original;
        original = before;
        try {
            statements.run();
        } catch (Throwable e) {
            if (!dialect.hasTransactionalSchema()) {
                try {
                    restore(before);
                } catch (SQLException suppressed) {
                    e.addSuppressed(suppressed);
                }
            }
            throw e;
        }
        restore(before);
    }

    private void restore(String before) throws SQLException {
        String after = dialect.schema(connection);
        selected = after.equals(before) ? null : after;
        if (selected != null) {
            dialect.setSchema(connection, before);
        }
    }

    /**
     * Selects the application's schema for the rest of a PostgreSQL transaction, because deferred
     * triggers and JPA run statements during the commit. Call this after the client's statements.
     */
    public void beforeCommit() throws SQLException {
        if (selected != null && dialect.hasTransactionalSchema()) {
            SqlDialect.setSearchPath(connection, selected, /* isLocal= */ true);
        }
    }
}
