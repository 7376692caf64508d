package io.sierra.client.test;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Queue;
import java.util.Random;
import java.util.function.Consumer;
import javax.sql.DataSource;

/** Proxies that inject faults into a data source, such as a connection loss during a commit. */
final class FaultyDatabase {
    private static final int COMMITS_PER_FAULT = 4;

    private FaultyDatabase() {}

    static DataSource of(DataSource database, Random random) {
        return proxy(
                DataSource.class,
                database,
                (method, call) -> {
                    Object result = call.run();
                    return result instanceof Connection connection
                            ? of(connection, random)
                            : result;
                });
    }

    /** Returns a data source that runs a hook before it hands out each connection. */
    static DataSource before(DataSource database, Call hook) {
        return proxy(
                DataSource.class,
                database,
                (method, call) -> {
                    hook.run();
                    return call.run();
                });
    }

    /** Returns a data source that reports the name of each method called on its connections. */
    static DataSource observed(DataSource database, Consumer<String> listener) {
        return proxy(
                DataSource.class,
                database,
                (_, open) ->
                        proxy(
                                Connection.class,
                                (Connection) open.run(),
                                (method, call) -> {
                                    listener.accept(method);
                                    return call.run();
                                }));
    }

    /** Returns a data source whose connections have this isolation level. */
    static DataSource isolated(DataSource database, int level) {
        return proxy(
                DataSource.class,
                database,
                (_, open) -> {
                    Connection connection = (Connection) open.run();
                    connection.setTransactionIsolation(level);
                    return connection;
                });
    }

    /** Returns a data source that runs a statement on each new connection. */
    static DataSource initialized(DataSource database, String sql) {
        return proxy(
                DataSource.class,
                database,
                (_, open) -> {
                    Connection connection = (Connection) open.run();
                    try (Statement statement = connection.createStatement()) {
                        statement.execute(sql);
                    }
                    return connection;
                });
    }

    /** Returns a data source that reports a different database product name. */
    static DataSource called(String product, DataSource database) {
        return proxy(
                DataSource.class,
                database,
                (source, open) ->
                        proxy(
                                Connection.class,
                                (Connection) open.run(),
                                (name, call) ->
                                        name.equals("getMetaData")
                                                ? proxy(
                                                        DatabaseMetaData.class,
                                                        (DatabaseMetaData) call.run(),
                                                        (_, _) -> product)
                                                : call.run()));
    }

    /** Returns a minimal pool that does not reset returned connections. */
    static DataSource pool(DataSource database, Queue<Connection> free) {
        return proxy(
                DataSource.class,
                database,
                (method, call) -> {
                    Connection returned = free.poll();
                    Connection connection = returned == null ? (Connection) call.run() : returned;
                    return proxy(
                            Connection.class,
                            connection,
                            (name, use) -> name.equals("close") ? free.add(connection) : use.run());
                });
    }

    private static Connection of(Connection connection, Random random) {
        return proxy(
                Connection.class,
                connection,
                (method, call) -> {
                    if (!method.equals("commit") || random.nextInt(COMMITS_PER_FAULT) > 0) {
                        return call.run();
                    }
                    if (random.nextBoolean()) {
                        call.run();
                    }
                    throw new SQLException("the connection is lost", "08006");
                });
    }

    /** The intercepted call to the real object. */
    @FunctionalInterface
    interface Call {
        Object run() throws Throwable;
    }

    private interface Fault {
        Object around(String method, Call call) throws Throwable;
    }

    /** Gives a proxy its own identity: Spring finds transactions by their data sources. */
    @SuppressWarnings("ReferenceEquality") // implements equals
    private static Object ofObject(Object proxy, Method method, Object[] arguments) {
        return switch (method.getName()) {
            case "equals" -> proxy == arguments[0];
            case "hashCode" -> System.identityHashCode(proxy);
            default -> "a faulty database";
        };
    }

    private static <T> T proxy(Class<T> type, T target, Fault fault) {
        Object proxy =
                Proxy.newProxyInstance(
                        type.getClassLoader(),
                        new Class<?>[] {type},
                        (self, method, arguments) ->
                                method.getDeclaringClass() == Object.class
                                        ? ofObject(self, method, arguments)
                                        : fault.around(
                                                method.getName(),
                                                () -> {
                                                    try {
                                                        return method.invoke(target, arguments);
                                                    } catch (InvocationTargetException e) {
                                                        throw e.getCause();
                                                    }
                                                }));
        return type.cast(proxy);
    }
}
