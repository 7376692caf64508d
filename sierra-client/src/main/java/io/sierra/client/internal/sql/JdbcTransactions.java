package io.sierra.client.internal.sql;

import io.sierra.client.Transactions;
import io.sierra.client.internal.Published;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;

/** Runs transactions with plain JDBC, without a framework. */
final class JdbcTransactions implements Transactions {
    private static final int VALIDATION_SECONDS = 5;

    private final DataSource source;

    /** True if the latest transaction failed, so other pooled connections may be dead too. */
    @Published private volatile boolean needsValidation;

    JdbcTransactions(DataSource source) {
        this.source = source;
    }

    @Override
    public void run(int isolation, Duration timeLimit, Work work) throws SQLException {
        boolean hasFailed = true;
        try (Connection connection = connect()) {
            if (isolation == DEFAULT_ISOLATION) {
                run(connection, work);
            } else {
                runIsolated(connection, isolation, timeLimit, work);
            }
            hasFailed = false;
        } finally {
            needsValidation = hasFailed;
        }
    }

    private Connection connect() throws SQLException {
        Connection connection;
        try {
            connection = source.getConnection();
        } catch (SQLException | RuntimeException e) { // connection pools throw their own types
            throw new SQLTransientConnectionException("cannot get a database connection: " + e, e);
        }
        if (needsValidation && !connection.isValid(VALIDATION_SECONDS)) {
            connection.abort(Runnable::run);
            connection.close();
            throw new SQLTransientConnectionException("a pooled database connection was lost");
        }
        return connection;
    }

    private static void runIsolated(
            Connection connection, int isolation, Duration timeLimit, Work work)
            throws SQLException {
        int timeout = connection.getNetworkTimeout();
        if (timeout == 0) { // reading the isolation level is a statement that can hang
            connection.setNetworkTimeout(Runnable::run, (int) timeLimit.toMillis());
        }
        int original = connection.getTransactionIsolation();
        SettingsRestorer level =
                () -> {
                    connection.setTransactionIsolation(original);
                    connection.setNetworkTimeout(Runnable::run, timeout);
                };
        try (level) {
            connection.setTransactionIsolation(isolation);
            run(connection, work);
        }
    }

    /** Restores a connection's settings. As a resource, it cannot mask an earlier exception. */
    private interface SettingsRestorer extends AutoCloseable {
        @Override
        void close() throws SQLException;
    }

    private static void run(Connection connection, Work work) throws SQLException {
        boolean isAutomatic = connection.getAutoCommit();
        connection.setAutoCommit(false);
        List<Runnable> afterEnd = new ArrayList<>();
        SettingsRestorer settings =
                () -> {
                    afterEnd.forEach(Runnable::run);
                    connection.setAutoCommit(isAutomatic);
                };
        try {
            work.run(connection, afterEnd::add);
            connection.commit();
        } catch (Throwable e) {
            try {
                connection.rollback();
                settings.close(); // not reached if the rollback failed: auto-commit would commit
            } catch (SQLException suppressed) {
                e.addSuppressed(suppressed);
            }
            throw e;
        }
        settings.close();
    }
}
