package io.sierra.client.internal.sql;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Locale;

/** The behavior that differs between the supported databases. */
public enum SqlDialect {
    POSTGRESQL("") {
        @Override
        void setIdleTimeout(Connection connection, int millis) throws SQLException {
            // A session is not idle within a statement batch, so TCP keepalive covers that case.
            int third = Math.max(1, millis / 3000);
            execute(
                    connection,
                    String.format(
                            Locale.ROOT,
                            "SET LOCAL idle_in_transaction_session_timeout = %d; SET LOCAL"
                                + " tcp_keepalives_idle = %d; SET LOCAL tcp_keepalives_interval ="
                                + " %d; SET LOCAL tcp_keepalives_count = 2",
                            millis,
                            third,
                            third));
        }

        @Override
        public boolean hasNoImplicitTransactionEnd() {
            return true;
        }

        @Override
        boolean hasTransactionalSchema() {
            return true;
        }

        @Override
        String schema(Connection connection) throws SQLException {
            return queryText(connection, "SHOW search_path");
        }

        @Override
        void setSchema(Connection connection, String schema) throws SQLException {
            setSearchPath(connection, schema, /* isLocal= */ false);
        }

        @Override
        public String schemaOf(Connection connection, TableName table) throws SQLException {
            String sql =
                    "SELECT relnamespace::regnamespace::text FROM pg_catalog.pg_class"
                            + " WHERE oid = CAST(CAST(? AS text) AS regclass)";
            return SqlDatabase.query(connection, row -> row.getString(1), sql, table.sql()).get(0);
        }

        @Override
        public boolean countsBatchedUpdates() {
            return true;
        }

        @Override
        public TableName pin(TableName table, String schema) {
            return table.schema() == null ? table.in(schema) : table;
        }

        @Override
        public boolean hidesRows(Connection connection, TableName table) throws SQLException {
            String sql = "SELECT pg_catalog.row_security_active(CAST(? AS text))";
            return SqlDatabase.query(connection, row -> row.getBoolean(1), sql, table.sql()).get(0);
        }

        @Override
        public boolean occupiesStorage(Connection connection, TableName table) throws SQLException {
            String sql =
                    """
                    SELECT pg_relation_size(root) > 0
                        OR EXISTS (SELECT FROM pg_partition_tree(root) WHERE pg_relation_size(relid) > 0)
                    FROM to_regclass(CAST(? AS text)) AS root\
                    """;
            return SqlDatabase.query(connection, row -> row.getBoolean(1), sql, table.sql()).get(0);
        }
    },
    /** MySQL and MariaDB. The binary collation compares names exactly, including case. */
    MYSQL(" ENGINE = InnoDB CHARACTER SET utf8mb4 COLLATE utf8mb4_bin") {
        @Override
        void setIdleTimeout(Connection connection, int millis) throws SQLException {
            execute(
                    connection,
                    "SET @sierra_timeout = @@SESSION.wait_timeout, SESSION wait_timeout = "
                            + Math.max(1, millis / 1000));
        }

        @Override
        void resetIdleTimeout(Connection connection) throws SQLException {
            execute(connection, "SET SESSION wait_timeout = @sierra_timeout");
        }

        @Override
        public String latestReadSuffix() {
            return " LOCK IN SHARE MODE";
        }

        @Override
        String schema(Connection connection) throws SQLException {
            return queryText(connection, "SELECT DATABASE()");
        }

        @Override
        void setSchema(Connection connection, String schema) throws SQLException {
            execute(connection, "USE `" + schema.replace("`", "``") + "`");
        }
    },
    H2("");

    /** The suffix for {@code CREATE TABLE} statements. */
    final String tableOptions;

    SqlDialect(String tableOptions) {
        this.tableOptions = tableOptions;
    }

    /** Detects the dialect, or throws {@link IllegalStateException} if it is not supported. */
    static SqlDialect of(Connection connection) throws SQLException {
        String product = connection.getMetaData().getDatabaseProductName();
        return switch (product.toLowerCase(Locale.ROOT)) {
            case "postgresql" -> POSTGRESQL;
            case "mysql", "mariadb" -> MYSQL;
            case "h2" -> H2;
            default ->
                    throw new IllegalStateException(
                            product
                                    + " is not supported: processors store checkpoints in"
                                    + " PostgreSQL, MySQL, MariaDB or H2");
        };
    }

    /** Sets the isolation level of an open PostgreSQL transaction, before its first query. */
    static void setIsolation(Connection connection, int level) throws SQLException {
        String name =
                switch (level) {
                    case Connection.TRANSACTION_SERIALIZABLE -> "SERIALIZABLE";
                    case Connection.TRANSACTION_REPEATABLE_READ -> "REPEATABLE READ";
                    default -> "READ COMMITTED";
                };
        execute(connection, "SET TRANSACTION ISOLATION LEVEL " + name);
    }

    /** Makes the database abort an idle transaction, which could otherwise hold locks for hours. */
    void setIdleTimeout(Connection connection, int millis) throws SQLException {}

    /** Restores the idle timeout, if the setting outlives the transaction. */
    void resetIdleTimeout(Connection connection) throws SQLException {}

    /**
     * Returns the suffix for a query that must see commits made after the transaction began. Only
     * MySQL needs one: other databases see such commits, or fail the update of a changed row.
     */
    public String latestReadSuffix() {
        return "";
    }

    /** Returns true if neither {@code CREATE TABLE} nor a deadlock silently ends a transaction. */
    public boolean hasNoImplicitTransactionEnd() {
        return false;
    }

    /** Returns true if a JDBC batch always reports how many rows each statement has changed. */
    public boolean countsBatchedUpdates() {
        return false;
    }

    /** Returns the setting that resolves unqualified table names. */
    String schema(Connection connection) throws SQLException {
        return connection.getSchema();
    }

    /** Returns the schema in which a connection finds a table, and fails if there is none. */
    public String schemaOf(Connection connection, TableName table) throws SQLException {
        execute(connection, "SELECT 1 FROM %s WHERE 1 = 0".formatted(table.sql()));
        String qualifier = table.schema();
        return (qualifier == null ? schema(connection) : qualifier).toLowerCase(Locale.ROOT);
    }

    /**
     * Returns a name that does not lead to another schema on the search path once the table is
     * dropped.
     *
     * @param schema the result of {@link #schemaOf}
     */
    public TableName pin(TableName table, String schema) {
        return table;
    }

    /** Returns true if row-level security decides which rows of a table the connection sees. */
    public boolean hidesRows(Connection connection, TableName table) throws SQLException {
        return false;
    }

    /** Returns true if a table that {@link #hidesRows} has pages, even with only deleted rows. */
    public boolean occupiesStorage(Connection connection, TableName table) throws SQLException {
        return false;
    }

    /** Restores a result of {@link #schema} for the session. */
    void setSchema(Connection connection, String schema) throws SQLException {
        connection.setSchema(schema);
    }

    /** Returns true if a rollback also reverts a change of the {@link #schema}. */
    boolean hasTransactionalSchema() {
        return false;
    }

    /** Sets PostgreSQL's search path for the session, or only until the transaction ends. */
    static void setSearchPath(Connection connection, String path, boolean isLocal)
            throws SQLException {
        var unused =
                SqlDatabase.query(
                        connection,
                        row -> true,
                        "SELECT pg_catalog.set_config('search_path', ?, ?)",
                        path,
                        isLocal);
    }

    private static String queryText(Connection connection, String sql) throws SQLException {
        return SqlDatabase.query(connection, row -> row.getString(1), sql).get(0);
    }

    private static void execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }
}
