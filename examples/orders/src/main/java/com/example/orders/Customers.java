package com.example.orders;

import com.example.orders.ShopEvent.OrderPlaced;
import io.sierra.client.Recorded;
import io.sierra.client.TypedEvents;
import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import javax.sql.DataSource;

/** A SQL read model with one row per order, for querying a customer's purchases. */
final class Customers {
    private final DataSource database;

    Customers(DataSource database, TypedEvents<ShopEvent> events) throws SQLException {
        this.database = database;
        try (Connection connection = database.getConnection()) {
            connection
                    .createStatement()
                    .execute(
                            "CREATE TABLE IF NOT EXISTS orders (id VARCHAR(64) PRIMARY KEY,"
                                    + " customer VARCHAR(255), total DECIMAL(20, 2))");
        }
        events.processor("orders", 1)
                .streamsWithPrefix("order-{")
                .tables("orders")
                .intoSql(database, Customers::insert);
    }

    private static void insert(Connection transaction, List<Recorded<ShopEvent>> events)
            throws SQLException {
        try (PreparedStatement insert =
                transaction.prepareStatement("INSERT INTO orders VALUES (?, ?, ?)")) {
            for (Recorded<ShopEvent> stored : events) {
                if (stored.event() instanceof OrderPlaced order) {
                    insert.setString(1, stored.stream());
                    insert.setString(2, order.customer());
                    insert.setBigDecimal(3, order.total());
                    insert.addBatch();
                }
            }
            insert.executeBatch();
        }
    }

    Purchases purchasesOf(String customer) throws SQLException {
        try (Connection connection = database.getConnection();
                PreparedStatement query =
                        connection.prepareStatement(
                                "SELECT COUNT(*), COALESCE(SUM(total), 0) FROM orders WHERE"
                                        + " customer = ?")) {
            query.setString(1, customer);
            ResultSet row = query.executeQuery();
            row.next();
            return new Purchases(row.getInt(1), row.getBigDecimal(2));
        }
    }

    record Purchases(int orders, BigDecimal total) {}
}
