package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;
import static io.sierra.crash.InvariantViolation.requireWithin;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.client.CommandId;
import io.sierra.client.ConflictException;
import io.sierra.client.EventTypes;
import io.sierra.client.OutcomeUnknownException;
import io.sierra.client.RawEvent;
import io.sierra.client.Recorded;
import io.sierra.client.SierraClient;
import io.sierra.client.Transaction;
import io.sierra.client.TypedEvents;
import io.sierra.client.UnavailableException;
import io.sierra.protocol.version.ExpectedVersion;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;

/**
 * Places orders with a deadline, and pays some. An order must expire exactly once unless its
 * payment was acknowledged, and never early. All nodes use the clock of this machine, so timestamps
 * are comparable.
 */
final class OrderWorkload implements AutoCloseable {
    private static final int MAX_THINK_MILLIS = 100;
    private static final int ORDER_PAUSE_MILLIS = ScenarioScale.choose(1_000, 0);
    private static final int WAIT_TIMEOUT_SECONDS = 90;

    /** The payload is large enough to fill segments. */
    private static final RawEvent PLACED = new RawEvent("Placed", new byte[1_000]);

    private static final RawEvent PAID = new RawEvent("Paid", new byte[0]);

    private final ScenarioContext run;
    private final ClusterUnderTest cluster;

    /** The shortest delays race with the payment. */
    private final int[] maxDelaysMillis;

    private final SierraClient sharedClient;
    private final TypedEvents<RawEvent> events;
    private final Queue<Order> orders = new ConcurrentLinkedQueue<>();

    private record Order(String stream, Duration delay, boolean isPaid, boolean wasPaidLate) {}

    OrderWorkload(ScenarioContext run, ClusterUnderTest cluster, int maxDelayMillis) {
        this.run = run;
        this.cluster = cluster;
        this.maxDelaysMillis =
                new int[] {2 * MAX_THINK_MILLIS, maxDelayMillis / 10, maxDelayMillis};
        this.sharedClient = connect(cluster.nodes());
        this.events = sharedClient.store(EventTypes.raw());
    }

    private static SierraClient connect(List<ClusterNode> nodes) {
        return SierraClient.builder()
                .nodes(
                        nodes.stream()
                                .map(node -> NodeLocation.text(node.address()))
                                .toArray(String[]::new))
                .timeout(Duration.ofSeconds(WAIT_TIMEOUT_SECONDS))
                .connect();
    }

    /** Starts the writers, which run until {@link ClusterUnderTest#stopLoad}. */
    void start(int writers) {
        for (int i = 0; i < writers; i++) {
            String prefix = "order-" + i + "-";
            SplittableRandom choices = run.random().split();
            cluster.addLoad(isStopping -> {
                for (int number = 0; !isStopping.getAsBoolean(); number++) {
                    orders.add(placeAndPay(prefix + number, choices));
                    TimeUnit.MILLISECONDS.sleep(ORDER_PAUSE_MILLIS);
                }
            });
        }
    }

    private Order placeAndPay(String stream, SplittableRandom choices) throws InterruptedException {
        int maxMillis = maxDelaysMillis[choices.nextInt(maxDelaysMillis.length)];
        Duration delay = Duration.ofMillis(1 + choices.nextInt(maxMillis));
        Transaction<RawEvent> placing =
                events.transaction(CommandId.of("place"))
                        .append(stream, ExpectedVersion.empty(), PLACED)
                        .later(stream, delay, new RawEvent("Expired", stream.getBytes(UTF_8)));
        commit(placing);
        TimeUnit.MILLISECONDS.sleep(choices.nextInt(MAX_THINK_MILLIS));
        boolean pays = choices.nextBoolean();
        boolean isPaid = pays && pay(stream);
        if (choices.nextInt(10) == 0) {
            commit(placing); // a retry must not set the deadline again
        }
        return new Order(stream, delay, isPaid, /* wasPaidLate= */ pays && !isPaid);
    }

    private boolean pay(String stream) {
        try {
            commit(
                    events.transaction(CommandId.of("pay"))
                            .append(stream, ExpectedVersion.at(0), PAID));
            return true;
        } catch (ConflictException _) {
            return false;
        }
    }

    private static void commit(Transaction<RawEvent> transaction) {
        while (true) {
            try {
                var _ = transaction.commit();
                return;
            } catch (OutcomeUnknownException | UnavailableException _) {
                // The retry will return the outcome.
            }
        }
    }

    /**
     * Waits for the last deadlines without appending, which would fire them, and reads each node.
     */
    void check() throws InterruptedException {
        TimeUnit.MILLISECONDS.sleep(Arrays.stream(maxDelaysMillis).max().orElseThrow());
        for (Order order : orders) {
            requireWithin(
                    WAIT_TIMEOUT_SECONDS,
                    () -> events.read(order.stream()).stream().count() > 1,
                    () -> order + " has not expired");
        }
        cluster.awaitEqualLogs();
        for (ClusterNode node : cluster.nodes()) {
            try (SierraClient client = connect(List.of(node))) {
                TypedEvents<RawEvent> ofNode = client.store(EventTypes.raw());
                orders.forEach(
                        order -> check(order, ofNode.read(order.stream()).stream().toList()));
            }
        }
        run.count("orders", orders.size());
        run.count("paid", orders.stream().filter(Order::isPaid).count());
        run.count("expired", orders.stream().filter(order -> !order.isPaid()).count());
        run.count("late payments rejected", orders.stream().filter(Order::wasPaidLate).count());
    }

    private static void check(Order order, List<Recorded<RawEvent>> stored) {
        List<String> names = stored.stream().map(event -> event.event().name()).toList();
        require(
                names.equals(List.of("Placed", order.isPaid() ? "Paid" : "Expired")),
                "%s has the events %s",
                order,
                names);
        Instant due = stored.getFirst().time().plus(order.delay());
        Instant time = stored.getLast().time();
        if (order.isPaid()) {
            require(!time.isAfter(due), "%s was due at %s, but was paid at %s", order, due, time);
        } else {
            require(!time.isBefore(due), "%s was due at %s, but expired at %s", order, due, time);
            require(
                    new String(stored.getLast().event().payload(), UTF_8).equals(order.stream()),
                    "%s has the event of another deadline",
                    order);
        }
    }

    @Override
    public void close() {
        sharedClient.close();
    }
}
