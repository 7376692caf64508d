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
import io.sierra.crash.StoreUnderTest.StoreLayout;
import io.sierra.protocol.version.ExpectedVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;

/**
 * Kills each node in turn while orders are placed with a deadline, and at random deletes the node's
 * derived deadline files. An order must expire exactly once unless its payment was acknowledged,
 * and never early. All nodes use the clock of this machine, so timestamps are comparable.
 */
final class DeadlineScenario {
    private static final int WRITERS = 8;
    private static final int MAX_PAUSE_MILLIS = 3_000;
    private static final int MAX_THINK_MILLIS = 100;
    private static final int WAIT_TIMEOUT_SECONDS = 90;

    /** Short delays race with the payment, and long ones outlast the restart of a node. */
    private static final int[] MAX_DELAYS_MILLIS = {2 * MAX_THINK_MILLIS, 3_000, 30_000};

    /** The payload is large enough to fill segments. */
    private static final RawEvent PLACED = new RawEvent("Placed", new byte[1_000]);

    private static final RawEvent PAID = new RawEvent("Paid", new byte[0]);

    private final ScenarioContext run;
    private final ClusterUnderTest cluster;
    private final TypedEvents<RawEvent> events;
    private final Queue<Order> orders = new ConcurrentLinkedQueue<>();

    private record Order(String stream, Duration delay, boolean isPaid, boolean wasPaidLate) {}

    private DeadlineScenario(ScenarioContext run, ClusterUnderTest cluster, SierraClient client) {
        this.run = run;
        this.cluster = cluster;
        this.events = client.store(EventTypes.raw());
    }

    static void run(ScenarioContext run) throws IOException, InterruptedException {
        Path directory = run.newDirectory("cluster");
        List<NodeLocation> places = NodeLocation.allocate(directory, run);
        try (ClusterUnderTest cluster = new ClusterUnderTest(run, StoreLayout.SMALL, places)) {
            cluster.start();
            cluster.awaitMembers();
            try (SierraClient client = connect(cluster.nodes())) {
                DeadlineScenario scenario = new DeadlineScenario(run, cluster, client);
                scenario.killNodesUnderLoad();
                scenario.check();
            }
            cluster.stopAndVerify();
        }
        DirectoryTreeUtils.delete(directory);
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

    private void killNodesUnderLoad() throws IOException, InterruptedException {
        for (int i = 0; i < WRITERS; i++) {
            String prefix = "order-" + i + "-";
            SplittableRandom choices = run.random().split();
            cluster.addLoad(isStopping -> {
                for (int number = 0; !isStopping.getAsBoolean(); number++) {
                    orders.add(placeAndPay(prefix + number, choices));
                }
            });
        }
        List<ClusterNode> nodes = cluster.nodes();
        for (int round = 1; round <= run.rounds(); round++) {
            if (run.random().nextBoolean()) {
                // A clean shutdown writes the deadline files, which are stale by the next kill.
                nodes.get(run.random().nextInt(nodes.size())).terminate();
                cluster.start();
            }
            TimeUnit.MILLISECONDS.sleep(run.random().nextInt(MAX_PAUSE_MILLIS));
            // After each node has had its turn, all are killed at once.
            int turn = (round - 1) % (nodes.size() + 1);
            List<ClusterNode> victims = turn < nodes.size() ? List.of(nodes.get(turn)) : nodes;
            for (ClusterNode victim : victims) {
                victim.kill();
                if (run.random().nextBoolean()) {
                    deleteDeadlineFiles(victim);
                }
            }
            TimeUnit.MILLISECONDS.sleep(run.random().nextInt(MAX_PAUSE_MILLIS));
            cluster.start();
            cluster.requireNoViolation();
            run.log("round %d: killed %s", round, victims);
        }
        cluster.stopLoad();
    }

    private void deleteDeadlineFiles(ClusterNode node) throws IOException {
        for (Path file : DirectoryTreeUtils.list(node.data())) {
            if (Objects.requireNonNull(file.getParent()).endsWith("deadlines")) {
                Files.delete(file);
                run.count("deleted deadline files", 1);
            }
        }
    }

    private Order placeAndPay(String stream, SplittableRandom choices) throws InterruptedException {
        int maxMillis = MAX_DELAYS_MILLIS[choices.nextInt(MAX_DELAYS_MILLIS.length)];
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
    private void check() throws InterruptedException {
        TimeUnit.MILLISECONDS.sleep(Arrays.stream(MAX_DELAYS_MILLIS).max().orElseThrow());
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
}
