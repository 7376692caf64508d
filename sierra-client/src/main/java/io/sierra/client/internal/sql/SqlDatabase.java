package io.sierra.client.internal.sql;

import io.sierra.client.Transactions;
import io.sierra.client.internal.CauseChain;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLRecoverableException;
import java.sql.SQLTimeoutException;
import java.sql.SQLTransientConnectionException;
import java.sql.SQLTransientException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** Runs transactions with timeouts, creates the client's tables, and classifies SQL failures. */
public final class SqlDatabase {
    private static final System.Logger LOG = System.getLogger("io.sierra.client");

    /**
     * SQLSTATE prefixes of failures that no event is to blame for: lost connection, rollback, lack
     * of resources, timeout or shutdown, system error, held lock, read-only standby, idle timeout.
     */
    private static final List<String> TRANSIENT =
            List.of("08", "40", "53", "57", "58", "55P03", "HYT", "25006", "25P03");

    /** SQLSTATE prefixes for missing or forbidden tables, schemas and columns. */
    private static final List<String> MISSING = List.of("42", "3D", "3F", "90096");

    /** The SQLSTATE prefix for deadlocks and serialization failures. */
    private static final List<String> CONFLICT = List.of("40");

    /** MySQL's error code for a lock timeout, which has no specific SQLSTATE. */
    private static final int LOCK_WAIT_TIMEOUT = 1205;

    /**
     * MariaDB's error code for a write conflict under snapshot isolation, with a generic SQLSTATE.
     */
    private static final int RECORD_CHANGED = 1020;

    /** PostgreSQL's SQLSTATE for a change of the isolation level after the first query. */
    private static final List<String> ALREADY_ACTIVE = List.of("25001");

    /** The SQLSTATE for a write on a read-only connection, such as one to a demoted primary. */
    private static final List<String> READ_ONLY = List.of("25006");

    private final Transactions transactions;
    private final Duration timeLimit;
    private final List<Table> tables;
    private final boolean createsTables;

    /** True if a framework aborts transactions on timeout, with its own exception type. */
    private final boolean abortsOnTimeout;

    private final AtomicReference<Findings> findings = new AtomicReference<>(Findings.NONE);

    /**
     * What transactions have found out about the database.
     *
     * @param hasEarlyQuery true if the pool or the framework starts transactions with a query
     */
    private record Findings(
            @Nullable SqlDialect dialect, boolean hasTables, boolean hasEarlyQuery) {
        static final Findings NONE = new Findings(null, false, false);
    }

    /** Creates an instance that runs plain JDBC transactions. */
    public SqlDatabase(DataSource source, Duration timeLimit, Table... tables) {
        this(
                new JdbcTransactions(source),
                /* abortsOnTimeout= */ false,
                timeLimit,
                List.of(tables),
                /* createsTables= */ true);
    }

    /** Creates an instance whose transactions are managed by a framework. */
    public SqlDatabase(Transactions transactions, Duration timeLimit, Table... tables) {
        this(
                transactions,
                /* abortsOnTimeout= */ true,
                timeLimit,
                List.of(tables),
                /* createsTables= */ true);
    }

    private SqlDatabase(
            Transactions transactions,
            boolean abortsOnTimeout,
            Duration timeLimit,
            List<Table> tables,
            boolean createsTables) {
        this.transactions = transactions;
        this.abortsOnTimeout = abortsOnTimeout;
        this.timeLimit = timeLimit;
        this.tables = tables;
        this.createsTables = createsTables;
    }

    /** Returns an instance that fails if a table is missing, instead of creating the table. */
    public SqlDatabase requiringTables() {
        return new SqlDatabase(
                transactions, abortsOnTimeout, timeLimit, tables, /* createsTables= */ false);
    }

    /** Returns an instance that neither checks nor creates tables before its first transaction. */
    public SqlDatabase assumingTables() {
        return new SqlDatabase(
                transactions, abortsOnTimeout, timeLimit, List.of(), /* createsTables= */ false);
    }

    /** The client's tables. All releases of an application share them, so their schema is fixed. */
    public enum Table {
        SIERRA_POSITIONS(
                "processor VARCHAR(200) NOT NULL, partition_id INT NOT NULL,"
                        + " next_sequence BIGINT NOT NULL, PRIMARY KEY (processor, partition_id)"),
        SIERRA_PARKED(
                "processor VARCHAR(200) NOT NULL, partition_id INT NOT NULL,"
                        + " event_sequence BIGINT NOT NULL, event_id VARCHAR(36) NOT NULL,"
                        + " stream VARCHAR(255) NOT NULL, reason VARCHAR(1000),"
                        + " PRIMARY KEY (processor, partition_id, event_sequence)"),
        SIERRA_LEASES(
                "processor VARCHAR(200) NOT NULL, instance VARCHAR(36) NOT NULL,"
                        + " beats BIGINT NOT NULL, PRIMARY KEY (processor, instance)"),
        SIERRA_SELECTIONS("processor VARCHAR(200) NOT NULL PRIMARY KEY, selection TEXT NOT NULL");

        private final String columns;

        Table(String columns) {
            this.columns = columns;
        }

        private String definition(@Nullable SqlDialect dialect) {
            return this + " (" + columns + ")" + (dialect == null ? "" : dialect.tableOptions);
        }

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    @FunctionalInterface
    public interface Transaction<T> {
        T run(Connection connection) throws Exception;
    }

    @FunctionalInterface
    public interface RowMapper<T> {
        T read(ResultSet row) throws SQLException;
    }

    /**
     * Creates missing tables. If the database is unavailable, the first transaction does so
     * instead.
     *
     * @throws IllegalStateException if a table is missing and cannot or must not be created
     */
    public void prepare() {
        try {
            createTables();
        } catch (Exception e) {
            if (e instanceof RuntimeException permanent
                    && (e instanceof IllegalStateException || !isTransient(e))) {
                throw permanent;
            }
            LOG.log(Level.WARNING, "the database for processors is unavailable: {0}", e.toString());
        }
    }

    /** Returns true if all tables have existed at some time. */
    public boolean hasFoundTables() {
        return findings.get().hasTables();
    }

    /** Runs and commits a transaction, or rolls it back if it throws. */
    public <T> T transact(Transaction<T> transaction) throws Exception {
        return transact(Transactions.DEFAULT_ISOLATION, newLimit(), transaction);
    }

    /** Runs and commits a transaction, and adapts {@code limit} to the time that it took. */
    public <T> T transact(int isolation, AdaptiveTimeout limit, Transaction<T> transaction)
            throws Exception {
        createTables();
        try {
            return run(isolation, limit, transaction);
        } catch (SQLException e) {
            throw MissingTableException.explain(e);
        }
    }

    public AdaptiveTimeout newLimit() {
        return new AdaptiveTimeout(timeLimit);
    }

    private <T> T run(Transaction<T> transaction) throws Exception {
        return run(Transactions.DEFAULT_ISOLATION, newLimit(), transaction);
    }

    private <T> T run(int isolation, AdaptiveTimeout limit, Transaction<T> transaction)
            throws Exception {
        long start = System.nanoTime();
        Duration allowed = Duration.ofMillis(limit.millis());
        // A driver sets the level for the session, which a pooler such as PgBouncer does not keep.
        Findings found = findings.get();
        boolean isSetInside = found.dialect() == SqlDialect.POSTGRESQL;
        int outer =
                isSetInside && !found.hasEarlyQuery() ? Transactions.DEFAULT_ISOLATION : isolation;
        int inner = isSetInside ? isolation : Transactions.DEFAULT_ISOLATION;
        TransactionAttempt<T> attempt =
                new TransactionAttempt<>(transaction, inner, limit.millis());
        try {
            transactions.run(outer, allowed, attempt);
            T result = attempt.result();
            limit.onSuccess(System.nanoTime() - start);
            return result;
        } catch (Exception e) {
            long tookNanos = System.nanoTime() - start;
            limit.onFailure(tookNanos);
            Exception reason = attempt.reasonOf(e);
            boolean wasEnded = abortsOnTimeout && tookNanos >= allowed.toNanos();
            throw wasEnded && !isTransient(reason)
                    ? new SQLTimeoutException(
                            "the transaction timed out after %s: %s".formatted(allowed, reason),
                            reason)
                    : reason;
        }
    }

    /** One execution of a transaction. Records its outcome, which frameworks may wrap or drop. */
    private final class TransactionAttempt<T> implements Transactions.Work {
        private final Transaction<T> transaction;
        private final int isolation;
        private final int limitMillis;
        private boolean hasBegun;
        private @Nullable T result;
        private @Nullable Exception failure;

        private TransactionAttempt(Transaction<T> transaction, int isolation, int limitMillis) {
            this.isolation = isolation;
            this.transaction = transaction;
            this.limitMillis = limitMillis;
        }

        @Override
        public void run(Connection connection, Executor afterEnd) {
            try {
                if (hasBegun || connection.getAutoCommit()) {
                    throw new IllegalStateException(
                            "Transactions.run must run its callback exactly once, on a connection"
                                    + " with an open transaction");
                }
                hasBegun = true;
                result = runLimited(connection, afterEnd);
            } catch (Exception e) {
                failure = e;
                throw CauseChain.unchecked(e);
            }
        }

        private T runLimited(Connection connection, Executor afterEnd) throws Exception {
            int timeout = connection.getNetworkTimeout();
            if (timeout == 0 || timeout > limitMillis) {
                connection.setNetworkTimeout(Runnable::run, limitMillis);
            }
            Runnable release = () -> resetTimeouts(connection, timeout);
            try {
                if (isolation != Transactions.DEFAULT_ISOLATION) {
                    requireIsolation(connection, isolation);
                }
                dialect(connection).setIdleTimeout(connection, limitMillis);
                return transaction.run(connection);
            } catch (Exception e) {
                if (isReadOnly(e)) {
                    release = () -> discard(connection);
                }
                throw e;
            } finally {
                afterEnd.execute(release);
            }
        }

        private T result() throws Exception {
            if (failure != null) {
                throw failure;
            }
            if (result == null) {
                throw new IllegalStateException(
                        "Transactions.run returned without running its callback");
            }
            return result;
        }

        /** Returns the actual failure. A failure to begin the transaction counts as transient. */
        private Exception reasonOf(Exception thrown) {
            if (failure != null) {
                return failure;
            }
            return hasBegun
                            || thrown instanceof IllegalStateException
                            || thrown instanceof SQLException
                    ? thrown
                    : new SQLTransientConnectionException(
                            "cannot begin a transaction: " + thrown, thrown);
        }
    }

    /**
     * Sets the level of a PostgreSQL transaction. After a query, PostgreSQL accepts only the
     * current level, so the statement then verifies the level that the driver has set.
     */
    private void requireIsolation(Connection connection, int level) throws SQLException {
        try {
            SqlDialect.setIsolation(connection, level);
        } catch (SQLException e) {
            if (!hasState(e, ALREADY_ACTIVE)) {
                throw e;
            }
            findings.updateAndGet(old -> new Findings(old.dialect(), old.hasTables(), true));
            throw new SQLTransientException(
                    "the transaction ran a query before its isolation level was set; behind a"
                            + " pooler, set default_transaction_isolation for the database user",
                    e);
        }
    }

    private void resetTimeouts(Connection connection, int timeout) {
        try {
            SqlDialect known = findings.get().dialect();
            if (known != null) {
                known.resetIdleTimeout(connection);
            }
            connection.setNetworkTimeout(Runnable::run, timeout);
        } catch (SQLException e) {
            LOG.log(
                    Level.DEBUG,
                    "failed to reset the timeouts of a database connection after its transaction:"
                            + " {0}",
                    e.toString());
        }
    }

    /** Closes the physical connection, which a pool would otherwise consider healthy and reuse. */
    private static void discard(Connection connection) {
        try {
            connection.abort(Runnable::run);
        } catch (SQLException e) {
            LOG.log(
                    Level.DEBUG,
                    "failed to close a read-only database connection: {0}",
                    e.toString());
        }
    }

    public SqlDialect dialect(Connection connection) throws SQLException {
        SqlDialect known = findings.get().dialect();
        if (known == null) {
            SqlDialect detected = SqlDialect.of(connection);
            findings.updateAndGet(
                    old -> new Findings(detected, old.hasTables(), old.hasEarlyQuery()));
            return detected;
        }
        return known;
    }

    /** Executes an update statement and returns the number of changed rows. */
    public static int update(Connection connection, String sql, @Nullable Object... values)
            throws SQLException {
        try (PreparedStatement statement = prepare(connection, sql, values)) {
            return statement.executeUpdate();
        }
    }

    /** Executes an update statement once for each list of values, as a JDBC batch. */
    public static int[] updateEach(Connection connection, String sql, List<List<Object>> rows)
            throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            for (List<Object> values : rows) {
                bind(statement, values.toArray());
                statement.addBatch();
            }
            return statement.executeBatch();
        }
    }

    public static <T> List<T> query(
            Connection connection, RowMapper<T> row, String sql, @Nullable Object... values)
            throws SQLException {
        try (PreparedStatement statement = prepare(connection, sql, values);
                ResultSet results = statement.executeQuery()) {
            List<T> rows = new ArrayList<>();
            while (results.next()) {
                rows.add(row.read(results));
            }
            return rows;
        }
    }

    private static PreparedStatement prepare(
            Connection connection, String sql, @Nullable Object... values) throws SQLException {
        PreparedStatement statement = connection.prepareStatement(sql);
        bind(statement, values);
        return statement;
    }

    private static void bind(PreparedStatement statement, @Nullable Object... values)
            throws SQLException {
        for (int i = 0; i < values.length; i++) {
            statement.setObject(i + 1, values[i]);
        }
    }

    private void createTables() throws Exception {
        if (!findings.get().hasTables()) {
            for (Table table : tables) {
                SQLException missing = tryToRead(table);
                if (missing == null) {
                    continue;
                }
                if (!createsTables) {
                    throw new IllegalStateException(
                            "%s. For a first start, run these statements, filling in the user name: %s"
                                    .formatted(
                                            MissingTableException.explain(missing).getMessage(),
                                            setupStatements()),
                            missing);
                }
                create(table, missing);
            }
            findings.updateAndGet(old -> new Findings(old.dialect(), true, old.hasEarlyQuery()));
        }
    }

    /** Returns why a table cannot be read, or null if it can. */
    private @Nullable SQLException tryToRead(Table table) throws Exception {
        try {
            run(connection ->
                    query(
                            connection,
                            row -> true,
                            "SELECT 1 FROM %s WHERE 1 = 0".formatted(table)));
            return null;
        } catch (SQLException e) {
            if (hasState(e, MISSING)) {
                return e;
            }
            throw e;
        }
    }

    private void create(Table table, SQLException missing) throws Exception {
        try {
            run(connection ->
                    update(
                            connection,
                            "CREATE TABLE " + table.definition(findings.get().dialect())));
        } catch (SQLException e) {
            if (hasState(e, TRANSIENT)) {
                throw e;
            }
            if (tryToRead(table) != null) { // otherwise another instance just created the table
                throw new IllegalStateException(
                        "the database user can neither read table %s (%s) nor create it (%s). Run these statements as an administrator, filling in the user name: %s"
                                .formatted(
                                        table,
                                        missing.getMessage(),
                                        e.getMessage(),
                                        setupStatements()),
                        e);
            }
        }
    }

    /** Returns the statements that an administrator must run if the user cannot create tables. */
    private String setupStatements() {
        return Arrays.stream(Table.values())
                .map(table ->
                        "CREATE TABLE IF NOT EXISTS %s; GRANT SELECT, INSERT, UPDATE, DELETE ON %s TO …;"
                                .formatted(table.definition(findings.get().dialect()), table))
                .collect(Collectors.joining(" "));
    }

    /** Returns true if the failure is temporary and unrelated to the written data. */
    public static boolean isTransient(Throwable failure) {
        for (Throwable cause : CauseChain.of(failure)) {
            if (cause instanceof SQLException sql && sql.getSQLState() != null) {
                return hasState(sql, TRANSIENT)
                        || (hasState(sql, MISSING) && !DataErrorClassifier.includes(sql))
                        || MySqlErrors.isReadOnly(sql)
                        || sql.getErrorCode() == LOCK_WAIT_TIMEOUT
                        || sql.getErrorCode() == RECORD_CHANGED;
            }
            if (cause instanceof SQLRecoverableException
                    || cause instanceof SQLTransientException) {
                return true;
            }
        }
        return false;
    }

    /** Returns true for a SQL failure that does not blame the written data. */
    public static boolean isAmbiguous(Throwable failure) {
        for (Throwable cause : CauseChain.of(failure)) {
            if (cause instanceof SQLException sql) {
                return !DataErrorClassifier.includes(sql);
            }
        }
        return false;
    }

    /** Returns true if the transaction lost a deadlock or a serialization conflict. */
    public static boolean isConflict(Throwable failure) {
        for (Throwable cause : CauseChain.of(failure)) {
            if (cause instanceof SQLException sql
                    && (hasState(sql, CONFLICT) || sql.getErrorCode() == RECORD_CHANGED)) {
                return true;
            }
        }
        return false;
    }

    private static boolean isReadOnly(Throwable failure) {
        return CauseChain.of(failure).stream()
                .anyMatch(cause ->
                        cause instanceof SQLException sql
                                && (hasState(sql, READ_ONLY) || MySqlErrors.isReadOnly(sql)));
    }

    private static boolean hasState(SQLException failure, List<String> prefixes) {
        String state = failure.getSQLState();
        return state != null && prefixes.stream().anyMatch(state::startsWith);
    }
}
