package io.sierra.year;

import io.sierra.client.Deletion;
import io.sierra.client.Processor;
import io.sierra.client.Recorded;
import io.sierra.client.Subscription;
import io.sierra.client.TypedEvents;
import io.sierra.year.CartTotals.Line;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.h2.jdbcx.JdbcDataSource;

/** A projection of the Java client that keeps {@link CartTotals} in a database. */
final class CartReadModel implements AutoCloseable {
    private final JdbcDataSource database = new JdbcDataSource();
    private final ErasedAddresses erased;

    /** Keeps the database in memory. */
    private final Connection queries;

    CartReadModel(ErasedAddresses erased) throws SQLException {
        this.erased = erased;
        database.setURL("jdbc:h2:mem:" + UUID.randomUUID());
        queries = database.getConnection();
        update(
                queries,
                "CREATE TABLE lines (cart VARCHAR, version BIGINT, name VARCHAR,"
                        + " PRIMARY KEY (cart, version))");
        update(queries, "CREATE TABLE sales (items BIGINT)");
    }

    Subscription start(TypedEvents<CartEvent> events) {
        return processorOf(events).intoSql(database, this::apply);
    }

    void rebuild(TypedEvents<CartEvent> events) {
        processorOf(events)
                .rebuild(
                        database,
                        transaction -> {
                            update(transaction, "DELETE FROM lines");
                            update(transaction, "DELETE FROM sales");
                        });
    }

    private static Processor<CartEvent> processorOf(TypedEvents<CartEvent> events) {
        return events.processor("carts", 1)
                .streamsWithPrefix(CartEvent.PREFIX)
                .tables("lines", "sales")
                .onDeletion(CartReadModel::delete);
    }

    private void apply(Connection transaction, List<Recorded<CartEvent>> events)
            throws SQLException {
        for (Recorded<CartEvent> stored : events) {
            Line line = Line.of(stored);
            erased.onDelivered("the read model", line);
            update(
                    transaction,
                    "INSERT INTO lines VALUES (?, ?, ?)",
                    line.cart(),
                    line.version(),
                    line.name());
            if (stored.event() instanceof CartEvent.CheckedOut) {
                update(
                        transaction,
                        "INSERT INTO sales SELECT COUNT(*) FROM lines"
                                + " WHERE cart = ? AND name = 'ItemAdded'",
                        line.cart());
            }
        }
    }

    private static void delete(Connection transaction, Deletion deletion) throws SQLException {
        update(
                transaction,
                "DELETE FROM lines WHERE cart = ? AND version BETWEEN ? AND ?",
                deletion.stream(),
                deletion.firstVersion(),
                deletion.lastVersion());
    }

    private static void update(Connection connection, String sql, Object... values)
            throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            for (int i = 0; i < values.length; i++) {
                statement.setObject(i + 1, values[i]);
            }
            statement.executeUpdate();
        }
    }

    CartTotals totals() throws SQLException {
        Set<Line> lines = new HashSet<>();
        try (Statement statement = queries.createStatement()) {
            try (ResultSet rows = statement.executeQuery("SELECT * FROM lines")) {
                while (rows.next()) {
                    lines.add(new Line(rows.getString(1), rows.getLong(2), rows.getString(3)));
                }
            }
            try (ResultSet sum = statement.executeQuery("SELECT SUM(items) FROM sales")) {
                return new CartTotals(lines, sum.next() ? sum.getLong(1) : 0);
            }
        }
    }

    @Override
    public void close() throws SQLException {
        queries.close();
    }
}
