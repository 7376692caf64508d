package io.sierra.crash;

import com.zaxxer.hikari.HikariDataSource;
import io.sierra.client.CommandId;
import io.sierra.client.EventTypes;
import io.sierra.client.Metadata;
import io.sierra.client.Processor;
import io.sierra.client.RawEvent;
import io.sierra.client.Recorded;
import io.sierra.client.SierraClient;
import io.sierra.client.TypedEvents;
import io.sierra.protocol.version.ExpectedVersion;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;

/** Projects order events into a table, and appends exactly one payment event for each order. */
final class ProjectionMain {
    private ProjectionMain() {}

    /** Arguments: the JDBC URL, then the node addresses. */
    public static void main(String[] arguments) {
        String[] nodes = Arrays.copyOfRange(arguments, 1, arguments.length);
        try (HikariDataSource database = new HikariDataSource();
                SierraClient client = SierraClient.builder().nodes(nodes).connect()) {
            database.setJdbcUrl(arguments[0]);
            TypedEvents<RawEvent> events = client.store(EventTypes.raw());
            Processor<RawEvent> copies =
                    events.processor("copies", 1)
                            .streamsWithPrefix(ClientFailoverScenario.ORDERS)
                            .shareBy(database);
            Processor<RawEvent> payments =
                    events.processor("payments", 1)
                            .streamsWithPrefix(ClientFailoverScenario.ORDERS)
                            .shareBy(database);
            var _ = copies.tables("copies").byPartition().intoSql(database, ProjectionMain::insert);
            payments.forEach(database, order -> charge(events, order)).join();
        }
    }

    private static void insert(Connection transaction, List<Recorded<RawEvent>> events)
            throws SQLException {
        try (PreparedStatement insert =
                transaction.prepareStatement("INSERT INTO copies VALUES (?, ?, ?)")) {
            for (Recorded<RawEvent> event : events) {
                insert.setString(1, event.stream());
                insert.setLong(2, event.version());
                insert.setString(3, event.id().toString());
                insert.addBatch();
            }
            insert.executeBatch();
        }
    }

    private static void charge(TypedEvents<RawEvent> events, Recorded<RawEvent> order) {
        events.append(
                ProjectionDatabase.PAYMENTS + order.stream(),
                ExpectedVersion.any(),
                List.of(order.event()),
                CommandId.causedBy("payments", order),
                Metadata.causedBy(order));
    }
}
