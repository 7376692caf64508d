package bench;

import io.sierra.client.Appended;
import io.sierra.client.EventName;
import io.sierra.client.Recorded;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.client.TypedEvents;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.spring.Processors;
import io.sierra.spring.Projection;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.Id;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Profile;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Component;

/** The application that bench/spring.sh runs. Arguments: start or project, then Spring's own. */
@SpringBootApplication
public class Spring {
    private static final int STREAMS = 50;
    private static final int CUSTOMERS = 1_000;
    private static final Duration PATIENCE = Duration.ofMinutes(10);

    @EventName("OrderPlaced")
    record Placed(int customer, long cents) {}

    @Entity(name = "customers")
    static class Customer {
        @Id int id;
        long cents;
    }

    @Component
    record Totals(EntityManager entities) {
        @Projection(name = "jpa")
        void on(Recorded<Placed> order) {
            entities.find(Customer.class, order.event().customer()).cents += order.event().cents();
        }
    }

    @Component
    @Profile("project")
    record Orders(TypedEvents<Placed> events) {}

    public static void main(String[] arguments) throws Exception {
        long start = System.nanoTime();
        try (var context = SpringApplication.run(Spring.class, arguments)) {
            if (arguments[0].equals("start")) {
                context.getBeanProvider(SierraClient.class).ifAvailable(SierraClient::partitions);
                System.out.println((System.nanoTime() - start) / 1_000_000);
            } else {
                project(context, Integer.parseInt(arguments[1]));
            }
        }
    }

    /** Prints the events/s of plain SQL and of JPA, for each round but the first. */
    private static void project(ConfigurableApplicationContext context, int rounds) {
        TypedEvents<Placed> events = context.getBean(Orders.class).events();
        DataSource database = context.getBean(DataSource.class);
        JdbcTemplate sql = new JdbcTemplate(database);
        Processors processors = context.getBean(Processors.class);
        processors.stop();
        List<Placed> orders = IntStream.range(0, CUSTOMERS).mapToObj(id -> new Placed(id, 1)).toList();
        List<Appended> last = new ArrayList<>();
        for (int stream = 0; stream < STREAMS; stream++) {
            last.add(events.append("order-" + stream, ExpectedVersion.any(), orders));
        }
        for (int round = 0; round <= rounds; round++) {
            double plain =
                    rate(sql, () -> {
                        Subscription running = events.processor("plain", 1).shareBy(database).intoSql(database, Spring::add);
                        last.forEach(appended -> running.awaitPast(appended, PATIENCE));
                        return () -> {
                            running.close();
                            running.join();
                        };
                    });
            double jpa =
                    rate(sql, () -> {
                        processors.start();
                        last.forEach(appended -> processors.awaitPast("jpa", appended, PATIENCE));
                        return processors::stop;
                    });
            if (round > 0) {
                System.out.printf("plain SQL %.0f events/s, JPA %.0f: %.2f%n", plain, jpa, jpa / plain);
            }
        }
    }

    /** Measures a projection. The supplier starts it and returns an action that stops it. */
    private static double rate(JdbcTemplate sql, Supplier<Runnable> projection) {
        sql.execute("TRUNCATE customers, sierra_positions");
        sql.update("INSERT INTO customers (id, cents) SELECT id, 0 FROM generate_series(0, ? - 1) id", CUSTOMERS);
        long start = System.nanoTime();
        Runnable stop = projection.get();
        double seconds = (System.nanoTime() - start) / 1e9;
        stop.run();
        if (sql.queryForObject("SELECT SUM(cents) FROM customers", Long.class) != STREAMS * CUSTOMERS) {
            throw new IllegalStateException("the read model is wrong");
        }
        return STREAMS * CUSTOMERS / seconds;
    }

    /** Reads each row by its id, and writes the rows back in one batch, as Hibernate does. */
    private static void add(Connection transaction, List<Recorded<Placed>> orders) throws SQLException {
        try (var read = transaction.prepareStatement("SELECT cents FROM customers WHERE id = ?");
                var write = transaction.prepareStatement("UPDATE customers SET cents = ? WHERE id = ?")) {
            for (Recorded<Placed> order : orders) { // customers are unique within a batch
                read.setInt(1, order.event().customer());
                try (var row = read.executeQuery()) {
                    row.next();
                    write.setLong(1, row.getLong(1) + order.event().cents());
                }
                write.setInt(2, order.event().customer());
                write.addBatch();
            }
            write.executeBatch();
        }
    }
}
