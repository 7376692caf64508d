package io.sierra.client;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;

/** Transactions of JDBC, which no framework knows of. */
final class PlainTransactions implements Transactions {
    private static final int VALIDATION_SECONDS = 5;

    private final DataSource source;

    /** Whether the last transaction failed. Then other connections may be lost, too. */
    private volatile boolean isDoubtful;

    PlainTransactions(DataSource source) {
        this.source = source;
    }

    @Override
    public void run(int isolation, Duration timeLimit, Work work) throws SQLException {
        boolean hasFailed = true;
        try (Connection connection = connect()) {
            run(connection, isolation, work);
            hasFailed = false;
        } finally {
            isDoubtful = hasFailed;
        }
    }

    private Connection connect() throws SQLException {
        Connection connection;
        try {
            connection = source.getConnection();
        } catch (SQLException | RuntimeException e) { // pools have reasons of their own
            throw new SQLTransientConnectionException("there is no connection: " + e, e);
        }
        if (isDoubtful && !connection.isValid(VALIDATION_SECONDS)) {
            connection.abort(Runnable::run);
            connection.close();
            throw new SQLTransientConnectionException("a connection of the pool is lost");
        }
        return connection;
    }

    private static void run(Connection connection, int isolation, Work work) throws SQLException {
        boolean isAutomatic = connection.getAutoCommit();
        int usual = isolation == USUAL_ISOLATION ? isolation : connection.getTransactionIsolation();
        if (isolation != usual) {
            connection.setTransactionIsolation(isolation);
        }
        connection.setAutoCommit(false);
        List<Runnable> afterEnd = new ArrayList<>();
        try {
            work.run(connection, afterEnd::add);
            connection.commit();
        } catch (Throwable e) {
            try {
                connection.rollback();
                afterEnd.forEach(Runnable::run);
                restore(connection, isAutomatic, isolation, usual);
            } catch (SQLException suppressed) {
                e.addSuppressed(suppressed);
            }
            throw e;
        }
        afterEnd.forEach(Runnable::run);
        restore(connection, isAutomatic, isolation, usual);
    }

    private static void restore(
            Connection connection, boolean isAutomatic, int isolation, int usualIsolation)
            throws SQLException {
        connection.setAutoCommit(isAutomatic);
        if (isolation != usualIsolation) {
            connection.setTransactionIsolation(usualIsolation);
        }
    }
}
