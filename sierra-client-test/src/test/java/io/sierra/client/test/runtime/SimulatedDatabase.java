package io.sierra.client.test.runtime;

import java.lang.reflect.Field;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import javax.sql.DataSource;
import org.h2.api.ErrorCode;
import org.h2.engine.SessionLocal;
import org.h2.jdbc.JdbcConnection;
import org.h2.jdbcx.JdbcDataSource;
import org.jspecify.annotations.Nullable;

/**
 * A connection pool for H2 that switches threads at each statement, waits for row locks on the
 * simulated clock, and injects failures.
 */
public final class SimulatedDatabase {
    private static final long LOCK_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long H2_ROLLBACK_FLAG = 1L << 45;

    private final JdbcDataSource h2 = new JdbcDataSource();
    private final Deque<Connection> idle = new ArrayDeque<>();
    private final List<Session> sessions = new ArrayList<>();
    private final long maxStatementNanos;
    private long endedWrites;

    /** Creates an empty database. Each statement takes a random time up to the given limit. */
    public SimulatedDatabase(Duration maxStatementTime) {
        maxStatementNanos = maxStatementTime.toNanos();
        h2.setURL(
                "jdbc:h2:mem:"
                        + UUID.randomUUID()
                        + ";LOCK_TIMEOUT=1;QUERY_CACHE_SIZE=64;DB_CLOSE_ON_EXIT=FALSE");
        Scheduler.closeAtEnd(this::close);
    }

    /** Returns a new data source for this database. */
    @SuppressWarnings("ReferenceEquality") // implements equals
    public DataSource source() {
        return proxy(
                DataSource.class,
                (self, method, arguments) ->
                        switch (method.getName()) {
                            case "getConnection" -> connect();
                            case "equals" -> self == arguments[0];
                            default -> call(h2, method, arguments);
                        });
    }

    /** Runs an action at the moment at which the connection's transaction commits, if it does. */
    public static void onCommit(Connection connection, Runnable action) {
        ((Session) Proxy.getInvocationHandler(connection)).commitActions.add(action);
    }

    /** Rolls back the transactions of a process that has crashed. */
    public void disconnect(SimulatedProcess process) throws SQLException {
        for (Session session : List.copyOf(sessions)) {
            if (session.process.equals(process)) {
                session.release();
            }
        }
    }

    private void close() throws SQLException {
        try (Connection connection = h2.getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute("SHUTDOWN");
        }
    }

    private Connection connect() throws SQLException {
        Session session = new Session(idle.isEmpty() ? h2.getConnection() : idle.pop());
        sessions.add(session);
        return proxy(Connection.class, session);
    }

    /** One use of a pooled connection. */
    private final class Session implements InvocationHandler {
        final SimulatedProcess process = Scheduler.process();
        final List<Runnable> commitActions = new ArrayList<>();
        final Connection connection;
        boolean mayHoldLocks;

        Session(Connection connection) {
            this.connection = connection;
        }

        @Override
        public @Nullable Object invoke(Object self, Method method, Object[] arguments)
                throws Throwable {
            switch (method.getName()) {
                case "close" -> release();
                case "commit" -> commit();
                case "rollback" -> rollBack();
                case "prepareStatement", "createStatement" -> {
                    Object statement = call(connection, method, arguments);
                    return proxy(
                            method.getReturnType(),
                            (_, called, values) ->
                                    called.getName().startsWith("execute")
                                            ? execute(statement, called, values)
                                            : call(statement, called, values));
                }
                default -> {
                    return call(connection, method, arguments);
                }
            }
            return null;
        }

        private Object execute(Object statement, Method method, Object[] arguments)
                throws Throwable {
            delay();
            if (Scheduler.random().nextInt(20) == 0) { // or long transactions would never commit
                failAtRandom();
            }
            long deadline = Scheduler.nowNanos() + LOCK_TIMEOUT_NANOS;
            while (true) {
                try {
                    mayHoldLocks |=
                            !method.getName().equals("executeQuery")
                                    || statement.toString().contains("FOR UPDATE");
                    return call(statement, method, arguments);
                } catch (SQLException e) {
                    clearRollbackFlag(connection);
                    if (e.getErrorCode() != ErrorCode.LOCK_TIMEOUT_1
                            && e.getErrorCode() != ErrorCode.CONCURRENT_UPDATE_1) {
                        throw e;
                    }
                }
                long seen = endedWrites;
                if (!Scheduler.await(() -> endedWrites > seen, deadline - Scheduler.nowNanos())) {
                    throw new SQLTimeoutException("timed out waiting for a lock", "HYT00");
                }
            }
        }

        private void commit() throws SQLException {
            delay();
            failAtRandom();
            connection.commit();
            commitActions.forEach(Runnable::run);
            onTransactionEnd();
            delay();
            failAtRandom();
        }

        private void rollBack() throws SQLException {
            connection.rollback();
            onTransactionEnd();
        }

        private void onTransactionEnd() {
            commitActions.clear();
            endedWrites += mayHoldLocks ? 1 : 0;
            mayHoldLocks = false;
        }

        private void release() throws SQLException {
            if (sessions.remove(this)) {
                rollBack();
                connection.setAutoCommit(true);
                idle.push(connection);
            }
        }

        private void delay() {
            Scheduler.await(() -> false, Scheduler.random().nextLong(maxStatementNanos + 1));
        }

        private void failAtRandom() throws SQLException {
            if (process.storageFails()) {
                throw new SQLException("injected connection failure", "08006");
            }
        }
    }

    /** H2 spins instead of timing out while the lock's owner has rolled back a failed statement. */
    private static void clearRollbackFlag(Connection connection)
            throws ReflectiveOperationException {
        Object transaction =
                ((SessionLocal) ((JdbcConnection) connection).getSession()).getTransaction();
        Field status = transaction.getClass().getDeclaredField("statusAndLogId");
        status.setAccessible(true);
        ((AtomicLong) status.get(transaction)).updateAndGet(bits -> bits & ~H2_ROLLBACK_FLAG);
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(
                Proxy.newProxyInstance(
                        SimulatedDatabase.class.getClassLoader(), new Class<?>[] {type}, handler));
    }

    private static Object call(Object target, Method method, Object[] arguments) throws Throwable {
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException e) {
            throw e.getTargetException();
        }
    }
}
