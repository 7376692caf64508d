package io.sierra.client.test;

import static java.math.BigDecimal.ZERO;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.sierra.client.Appended;
import io.sierra.client.CommandHandler;
import io.sierra.client.CommandId;
import io.sierra.client.ConflictException;
import io.sierra.client.Decider;
import io.sierra.client.DecisionTransaction;
import io.sierra.client.Deletion;
import io.sierra.client.Erased;
import io.sierra.client.EventName;
import io.sierra.client.EventTypes;
import io.sierra.client.Execution;
import io.sierra.client.JacksonCodec;
import io.sierra.client.Later;
import io.sierra.client.Metadata;
import io.sierra.client.ParkedEvents;
import io.sierra.client.Positions;
import io.sierra.client.Processor;
import io.sierra.client.ProcessorMetrics;
import io.sierra.client.Recorded;
import io.sierra.client.RequestKey;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.client.Trimmed;
import io.sierra.client.TypedEvents;
import io.sierra.client.test.ClientManualTest.OrderEvent.Paid;
import io.sierra.client.test.ClientManualTest.OrderEvent.Placed;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.testing.RealServer;
import io.sierra.testing.ChildJvm;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.ReadsManual;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that the client's examples in docs/java are in this file, compile and work. */
@IntegrationTest
@ReadsManual
class ClientManualTest {
    private static final Path MANUAL = Path.of("..", "docs", "java");
    private static final Path HERE =
            Path.of("src/test/java/io/sierra/client/test/ClientManualTest.java");
    private static final Pattern EXAMPLE =
            Pattern.compile("^```java\n(.*?)^```$", Pattern.MULTILINE | Pattern.DOTALL);

    private static final OrderEvent PLACED = new Placed("c-9", BigDecimal.TEN, "EUR");
    private static final Decider<Pay, Order, OrderEvent> RULES =
            Decider.of(new Order(ZERO), Order::decide, Order::evolve);

    sealed interface OrderEvent {
        @EventName(value = "OrderPlaced", version = 2)
        record Placed(String customer, BigDecimal total, String currency) implements OrderEvent {}

        @EventName(value = "OrderPaid", formerly = "OrderSettled")
        record Paid(String payment) implements OrderEvent {}

        EventTypes<OrderEvent> TYPES =
                EventTypes.of(OrderEvent.class, new JacksonCodec(new ObjectMapper()))
                        .upcast("OrderPlaced", 1, json -> json.put("currency", "EUR"));
    }

    record Pay(String payment) {}

    @EventName("OrderExpired")
    record Expired() implements OrderEvent {}

    @EventName("ReminderDue")
    record ReminderDue() implements OrderEvent {}

    @EventName("Reminded")
    record Reminded() implements OrderEvent {}

    record Order(BigDecimal open) {
        static List<OrderEvent> decide(Order order, Pay pay) {
            if (order.open().signum() == 0) {
                throw new IllegalStateException("nothing to pay");
            }
            return List.of(new Paid(pay.payment()));
        }

        static Order evolve(Order order, OrderEvent event) {
            return new Order(event instanceof Placed placed ? placed.total() : ZERO);
        }
    }

    @Test
    void documentedExamples_appearInThisFile() throws IOException {
        String here = stripped(Files.readString(HERE));
        Matcher example = EXAMPLE.matcher(clientPages());
        int count = 0;
        while (example.find()) {
            if (example.group(1).contains("void main(")) {
                continue; // covered by wholeApplication_runs
            }
            // Replaces the manual's node addresses with the address of this test.
            String code =
                    example.group(1)
                            .replace(
                                    ".nodes(\"db1:9090\", \"db2:9090\", \"db3:9090\")",
                                    ".nodes(node)");
            assertThat(here).contains(stripped(code));
            count++;
        }
        assertThat(count).isGreaterThan(15);
    }

    @Test
    @SystemTest
    void wholeApplication_runs(@TempDir Path folder) throws Exception {
        Matcher program = EXAMPLE.matcher(Files.readString(MANUAL.resolve("client.md")));
        while (program.find() && !program.group(1).contains("void main(")) {
            // Skip the examples that are not complete programs.
        }
        try (InMemoryServer server = new InMemoryServer()) {
            Path source = folder.resolve("Orders.java");
            Path log = folder.resolve("log");
            Files.writeString(source, program.group(1).replace("localhost:9090", server.address()));
            Process run =
                    new ProcessBuilder(
                                    ChildJvm.JAVA,
                                    ChildJvm.QUICK_START,
                                    "-cp",
                                    Java17Test.classPath(),
                                    source.toString())
                            .redirectError(log.toFile())
                            .start();
            String output = new String(run.getInputStream().readAllBytes(), UTF_8);
            assertThat(output)
                    .isEqualTo(
                            """
                            Placed[customer=c-9, total=12.50]
                            Paid[payment=p-1]
                            {order-17=Paid[payment=p-1]}
                            email for order-17
                            """);
            assertThat(Files.readAllLines(log))
                    .hasSize(2) // the time and the message
                    .last()
                    .asString()
                    .endsWith("emails-1 has no checkpoints and starts from the first event");
        }
    }

    @Test
    @SystemTest
    void enrollmentExample_enforcesItsRules() throws Exception {
        try (RealServer server = new RealServer()) {
            Process run =
                    new ProcessBuilder(
                                    ChildJvm.JAVA,
                                    ChildJvm.QUICK_START,
                                    "-cp",
                                    Java17Test.classPath(),
                                    "../docs/examples/Enrollment.java",
                                    "127.0.0.1:" + server.address().getPort())
                            .redirectErrorStream(true)
                            .start();

            assertThat(new String(run.getInputStream().readAllBytes(), UTF_8))
                    .isEqualTo(
                            "the address or the id is taken\n"
                                    + "enrolled\n".repeat(5)
                                    + "the student has five courses\nthe course is full\n"
                                    + "[FREE, PAID, CANCELED]\nthe course is full\n");
        }
    }

    /** Returns all pages except those that SpringManualTest and ReadmeTest check. */
    private static String clientPages() throws IOException {
        StringBuilder text = new StringBuilder();
        try (Stream<Path> pages = Files.list(MANUAL)) {
            for (Path page : pages.toList()) {
                String name = page.getFileName().toString();
                if (!name.startsWith("spring") && !name.equals("embedding.md")) {
                    text.append(Files.readString(page));
                }
            }
        }
        return text.toString();
    }

    /** Removes white space: examples in the manual are not indented. */
    private static String stripped(String code) {
        return code.replaceAll("\\s+", "");
    }

    @Test
    @SystemTest
    void consumerGroupExamples_run() throws IOException {
        try (RealServer server = new RealServer();
                SierraClient client =
                        SierraClient.builder()
                                .nodes("127.0.0.1:" + server.address().getPort())
                                .connect()) {
            TypedEvents<OrderEvent> orders = client.store(OrderEvent.TYPES);
            Subscription emails =
                    orders.workers("emails")
                            .streamsWithPrefix("order-")
                            .only(Paid.class)
                            .forEach(stored -> System.out.println(stored.event()));
            Subscription billing =
                    orders.workers("billing").stream("orders:{shop}")
                            .parallel(8)
                            .forEach(stored -> System.out.println(stored.event()));
            Subscription paying =
                    orders.workers("paying").stream("orders:{shop}")
                            .intoStreams((stored, result) ->
                                    result.append(
                                            "paid:{shop}",
                                            ExpectedVersion.any(),
                                            new Paid("credit")));

            Appended placed = orders.append("orders:{shop}", ExpectedVersion.any(), PLACED);

            Appended paid = orders.append("order-1", ExpectedVersion.any(), new Paid("cash"));
            assertThat(emails.awaitPast(paid, Duration.ofSeconds(30))).isTrue();
            assertThat(billing.awaitPast(placed, Duration.ofSeconds(30))).isTrue();
            assertThat(paying.awaitPast(placed, Duration.ofSeconds(30))).isTrue();
            assertThat(orders.read("paid:{shop}")).hasSize(1);
        }
    }

    @Test
    void appendAndReadExamples_run() throws IOException {
        BigDecimal total = BigDecimal.TEN;
        Instant noon = Instant.now().plusSeconds(60);
        try (InMemoryServer server = new InMemoryServer()) {
            String node = server.address();
            try (SierraClient client = SierraClient.builder().nodes(node).connect()) {
                TypedEvents<OrderEvent> orders = client.store(OrderEvent.TYPES);
                Appended placed =
                        orders.append(
                                "order-17",
                                ExpectedVersion.empty(),
                                new Placed("c-9", total, "EUR"));
                orders.append(
                        "order-17", ExpectedVersion.at(placed.lastVersion()), new Paid("p-1"));
                for (Recorded<OrderEvent> stored : orders.read("order-17")) {
                    System.out.println(stored.version() + " " + stored.event());
                }
            }
            try (SierraClient client = SierraClient.builder().nodes(node).connect()) {
                TypedEvents<OrderEvent> orders = client.store(OrderEvent.TYPES);
                Optional<Recorded<OrderEvent>> lastPayment =
                        orders.read("order-17").backwards().only(Paid.class).limit(1).stream()
                                .findFirst();
                List<Recorded<OrderEvent>> asItWas =
                        orders.read("order-17").until(noon).stream().toList();
                assertThat(lastPayment.orElseThrow()).isEqualTo(asItWas.getLast());

                orders.transaction()
                        .append(
                                "order-{18}",
                                ExpectedVersion.empty(),
                                new Placed("c-9", total, "EUR"))
                        .append("order-{18}:payment", ExpectedVersion.empty(), new Paid("p-2"))
                        .commit();
                assertThat(orders.read("order-{18}:payment")).hasSize(1);
            }
        }
    }

    @Test
    void commandHandlerExamples_run() {
        String idempotencyKey = "a";
        String requestId = "b";
        try (SierraClient client = TestStore.open()) {
            TypedEvents<OrderEvent> orders = client.store(OrderEvent.TYPES);
            orders.append(
                    "order-17",
                    ExpectedVersion.any(),
                    List.of(new Paid("p-3")),
                    CommandId.of(idempotencyKey),
                    Metadata.correlation(requestId));
            orders.append("order-17", ExpectedVersion.exists(), PLACED);
            idempotencyKey = "c";
            Decider<Pay, Order, OrderEvent> rules =
                    Decider.of(new Order(ZERO), Order::decide, Order::evolve);
            CommandHandler<Pay, Order, OrderEvent> payments = orders.handler(rules);
            var outcome =
                    payments.handle(
                            "order-17",
                            new Pay("p-4"),
                            CommandId.of(idempotencyKey),
                            Metadata.NONE);
            System.out.println(outcome.repeated() ? "already paid" : "paid: " + outcome.state());
            assertThat(outcome.state()).isEqualTo(new Order(ZERO));

            var handler =
                    orders.handler(rules)
                            .snapshots(1000, Order.class, 2)
                            .upcastSnapshots(1, json -> json.put("open", json.remove("unpaid")));
            Trimmed trimmed = handler.trimToSnapshots("order-17");
            assertThat(trimmed.events()).isZero();

            orders.append("customer-9:{shop-1}", ExpectedVersion.empty(), PLACED);
            List<String> read = List.of("customer-9:{shop-1}", "order-17:{shop-1}");
            orders.within("shop-1").decide(rules, read, new Pay("p-5"), "order-17:{shop-1}");
            assertThat(orders.read("order-17:{shop-1}")).hasSize(1);
        }
    }

    @Test
    void decisionExamples_run() {
        try (SierraClient client = TestStore.open()) {
            TypedEvents<OrderEvent> orders = client.store(OrderEvent.TYPES);
            orders.append("order-18:{shop-1}", ExpectedVersion.empty(), PLACED);
            String idempotencyKey = "7f3a";

            Function<DecisionTransaction<OrderEvent>, BigDecimal> pay =
                    tx -> {
                        Order order =
                                tx.fold("order-18:{shop-1}", () -> new Order(ZERO), Order::evolve);
                        if (order.open().signum() > 0) {
                            tx.append("order-18:{shop-1}", new Paid("p-6"));
                            tx.append("payments:{shop-1}", new Paid("p-6"));
                        }
                        return order.open();
                    };
            BigDecimal paid = orders.decide(pay);
            assertThat(paid).isEqualTo(BigDecimal.TEN);

            RequestKey key =
                    RequestKey.of("request:{shop-1}:" + idempotencyKey, "POST /orders/18/payment");
            Execution<BigDecimal> done = orders.execute(key, BigDecimal.class, pay);
            System.out.println(done.repeated() ? "already paid" : "paid: " + done.result());
            assertThat(done.result()).isZero();
            assertThat(executeWithoutResult(orders, key).repeated()).isTrue();
        }
    }

    @SuppressWarnings("NullAway") // Void.class makes it infer a result that is never null
    private static Execution<Void> executeWithoutResult(
            TypedEvents<OrderEvent> orders, RequestKey key) {
        return orders.execute(key, Void.class, _ -> null);
    }

    private final AtomicReference<String> savedPositions = new AtomicReference<>();

    private void save(String positions) {
        savedPositions.set(positions);
    }

    @Test
    void subscriptionExample_runs() {
        @Nullable String saved = savedPositions.get();
        try (SierraClient client = TestStore.open()) {
            TypedEvents<OrderEvent> orders = client.store(OrderEvent.TYPES);
            Subscription subscription =
                    orders.follow()
                            .streamsWithPrefix("order-")
                            .from(saved == null ? Positions.START : Positions.parse(saved))
                            .onCaughtUp(positions -> save(positions.toCheckpoint()))
                            .start(order ->
                                    System.out.println(order.stream() + " " + order.event()));
            Appended placed = orders.append("order-17", ExpectedVersion.empty(), PLACED);
            assertThat(subscription.awaitPast(placed, Duration.ofSeconds(20))).isTrue();
        }
    }

    @Test
    void projectionAndReactionExamples_run(@TempDir Path folder) throws Exception {
        DataSource database = TestDatabases.openH2();
        TestDatabases.run(
                database,
                "CREATE TABLE open_orders (id VARCHAR(64) PRIMARY KEY, total DECIMAL,"
                        + " placed TIMESTAMP WITH TIME ZONE)");
        try (SierraClient client = TestStore.open()) {
            TypedEvents<OrderEvent> orders = client.store(OrderEvent.TYPES);
            Processor<OrderEvent> projection =
                    orders.processor("open_orders", 1).tables("open_orders");
            Subscription openOrders =
                    projection.intoSql(
                            database,
                            (transaction, events) -> {
                                try (var insert =
                                        transaction.prepareStatement(
                                                "INSERT INTO open_orders VALUES (?, ?, ?)")) {
                                    for (Recorded<OrderEvent> stored : events) {
                                        if (stored.event() instanceof Placed placed) {
                                            insert.setString(1, stored.stream());
                                            insert.setBigDecimal(2, placed.total());
                                            insert.setObject(
                                                    3, stored.time().atOffset(ZoneOffset.UTC));
                                            insert.addBatch();
                                        }
                                    }
                                    insert.executeBatch();
                                }
                            });
            CommandHandler<Pay, Order, OrderEvent> payments = orders.handler(RULES);
            Subscription reaction =
                    orders.processor("pay_by_credit", 1)
                            .parallel(16)
                            .forEach(
                                    folder,
                                    stored -> {
                                        if (stored.event() instanceof Placed) {
                                            payments.handle(
                                                    stored.stream(),
                                                    new Pay("credit"),
                                                    CommandId.causedBy("pay_by_credit", stored),
                                                    Metadata.causedBy(stored));
                                        }
                                    });
            Appended placed = orders.append("order-17", ExpectedVersion.empty(), PLACED);
            assertThat(openOrders.awaitPast(placed, Duration.ofSeconds(20))).isTrue();
            assertThat(reaction.awaitPast(placed, Duration.ofSeconds(20))).isTrue();
            assertThat(orders.read("order-17")).hasSize(2);

            ParkedEvents parked = projection.parked(database);
            for (ParkedEvents.Entry entry : parked.list()) {
                System.out.println(entry.stream() + ": " + entry.reason());
                parked.retry(entry.stream());
            }
            assertThat(parked.list()).isEmpty();

            MeterRegistry registry = new SimpleMeterRegistry();
            new ProcessorMetrics(openOrders).bindTo(registry);
            projection.rebuild(
                    database,
                    transaction -> {
                        try (var delete = transaction.prepareStatement("DELETE FROM open_orders")) {
                            delete.executeUpdate();
                        }
                    });
            assertThat(openOrders.awaitPast(placed, Duration.ofSeconds(20))).isTrue();
            assertThat(registry.get("sierra.processor.parked").gauge().value()).isZero();
            reaction.close();
            reaction.join(); // before its folder is deleted

            openOrders.close();
            openOrders.join();
            client.erase("order-17", CommandId.of("erase"));
            Processor<OrderEvent> forgetting =
                    projection.onDeletion((transaction, deletion) -> {
                        if (deletion.kind() == Deletion.Kind.ERASED) {
                            try (var delete =
                                    transaction.prepareStatement(
                                            "DELETE FROM open_orders WHERE id = ?")) {
                                delete.setString(1, deletion.stream());
                                delete.executeUpdate();
                            }
                        }
                    });
            assertThat(
                            forgetting
                                    .intoSql(database, (_, _) -> {})
                                    .awaitPast(placed, Duration.ofSeconds(20)))
                    .isTrue();
        }
    }

    @Test
    void deadlineExamples_run() {
        Decider<Pay, Order, OrderEvent> expiring =
                RULES.later(order ->
                        order.open().signum() == 0
                                ? null
                                : Later.in(Duration.ofMinutes(30), new Expired()));
        Scenario.of(expiring).given(PLACED).when(new Pay("p-1")).thenLater(null);
        try (SierraClient client = TestStore.open(/* nodes= */ null)) {
            TypedEvents<OrderEvent> orders = client.store(OrderEvent.TYPES);
            orders.transaction()
                    .append("order-17", ExpectedVersion.empty(), PLACED)
                    .later("order-17", Duration.ofMinutes(30), new Expired())
                    .commit();
            TestStore.advance(client, Duration.ofMinutes(30));
            assertThat(orders.read("order-17")).hasSize(2);

            Subscription reminders =
                    orders.processor("reminders", 1)
                            .forEach(stored -> {
                                if (stored.event() instanceof ReminderDue) {
                                    try {
                                        orders.transaction(CommandId.causedBy("reminders", stored))
                                                .append(
                                                        stored.stream(),
                                                        ExpectedVersion.at(stored.version()),
                                                        new Reminded())
                                                .later(
                                                        stored.stream(),
                                                        Duration.ofDays(7),
                                                        new ReminderDue())
                                                .commit();
                                    } catch (ConflictException e) {
                                        // The order was paid meanwhile.
                                    }
                                }
                            });
            orders.transaction()
                    .append("{18}", ExpectedVersion.empty(), PLACED)
                    .later("{18}", Duration.ofDays(7), new ReminderDue())
                    .commit();
            for (int week = 1; week <= 2; week++) {
                TestStore.advance(client, Duration.ofDays(7));
                Appended marker = orders.append("{18}:marker", ExpectedVersion.any(), PLACED);
                assertThat(reminders.awaitPast(marker, Duration.ofSeconds(20))).isTrue();
                assertThat(orders.read("{18}").only(Reminded.class)).hasSize(week);
            }
        }
    }

    @Test
    void eraseExample_runs() {
        try (SierraClient client = TestStore.open()) {
            TypedEvents<OrderEvent> orders = client.store(OrderEvent.TYPES);
            orders.append("customer-9", ExpectedVersion.empty(), PLACED);
            Erased erased = client.erase("customer-9", CommandId.of("request 117"));
            System.out.println(erased.events() + " events erased");
            assertThat(orders.read("customer-9")).isEmpty();
            assertThat(client.isErasedFromFiles("customer-9")).isFalse();
        }
    }

    @Test
    void trimExample_runs() {
        try (SierraClient client = TestStore.open()) {
            TypedEvents<OrderEvent> orders = client.store(OrderEvent.TYPES);
            orders.append("sensor-7", ExpectedVersion.empty(), Collections.nCopies(1001, PLACED));
            orders.append("cart-3", ExpectedVersion.empty(), PLACED);
            client.trim("sensor-7", 1000);
            client.trimAll("cart-3", CommandId.of("request 118"));
            assertThat(orders.read("sensor-7").allowTrimmed()).hasSize(1000);
            assertThat(orders.read("cart-3")).isEmpty();
        }
    }

    @Test
    void isPaidOnce() {
        Scenario<Pay, Order, OrderEvent> order = Scenario.of(RULES, OrderEvent.TYPES);
        order.given(PLACED).when(new Pay("p-1")).then(new Paid("p-1"));
        order.given(PLACED, new Paid("p-1"))
                .when(new Pay("p-2"))
                .thenRejected(IllegalStateException.class, "nothing to pay");
    }

    @Test
    void isStored() {
        try (SierraClient client = TestStore.open()) {
            var orders = client.store(OrderEvent.TYPES);
            orders.append("order-17", ExpectedVersion.empty(), PLACED);
        }
    }
}
