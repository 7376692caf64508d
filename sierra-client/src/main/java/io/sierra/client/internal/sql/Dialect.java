package io.sierra.client.internal.sql;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Locale;

/** What supported databases need beyond plain SQL. */
public enum Dialect {
    POSTGRESQL("") {
        @Override
        void limitPauses(Connection connection, int millis) throws SQLException {
            // Within a batch of statements a session is not idle; TCP finds out then.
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
        public boolean keepsTransactions() {
            return true;
        }
    },
    /** Also MariaDB. Names differ in case, and in any characters. */
    MYSQL(" ENGINE = InnoDB CHARACTER SET utf8mb4 COLLATE utf8mb4_bin") {
        @Override
        void limitPauses(Connection connection, int millis) throws SQLException {
            execute(
                    connection,
                    "SET @sierra_timeout = @@SESSION.wait_timeout, SESSION wait_timeout = "
                            + Math.max(1, millis / 1000));
        }

        @Override
        void unlimitPauses(Connection connection) throws SQLException {
            execute(connection, "SET SESSION wait_timeout = @sierra_timeout");
        }

        @Override
        public String latestRead() {
            return " LOCK IN SHARE MODE";
        }
    },
    H2("");

    /** End of a CREATE TABLE statement. */
    final String tableOptions;

    Dialect(String tableOptions) {
        this.tableOptions = tableOptions;
    }

    /**
     * Tells the dialect of a database.
     *
     * @throws IllegalStateException if it is not supported
     */
    static Dialect of(Connection connection) throws SQLException {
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

    /**
     * Lets the database end the transaction if its client pauses for longer: a machine that is lost
     * would keep its locks for hours.
     */
    void limitPauses(Connection connection, int millis) throws SQLException {}

    /** Ends the limit, if it does not end with the transaction. */
    void unlimitPauses(Connection connection) throws SQLException {}

    /**
     * End of a query that has to see what was committed after the transaction began. Others than
     * MySQL see that, or refuse to update a row that has changed since.
     */
    public String latestRead() {
        return "";
    }

    /** Whether only its client ends a transaction, and neither CREATE TABLE nor a deadlock does. */
    public boolean keepsTransactions() {
        return false;
    }

    private static void execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }
}
