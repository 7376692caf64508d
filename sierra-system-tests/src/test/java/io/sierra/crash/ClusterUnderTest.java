package io.sierra.crash;

import io.sierra.client.resp.RespValue;
import io.sierra.cluster.ClusterStatus;
import io.sierra.crash.Attempt.Outcome;
import io.sierra.crash.StoreUnderTest.Shape;
import io.sierra.server.info.ClusterInfo;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** A cluster, its clients and their knowledge. */
final class ClusterUnderTest implements AutoCloseable {
    private static final int WRITERS_OF_PARTITION = 3;
    private static final int READERS = 4;
    private static final int PATIENCE_SECONDS = 90;
    private static final int POLL_MILLIS = 50;
    private static final int STATUS_TIMEOUT_MILLIS = 5_000;

    /** Timeouts after which clients go to another node. */
    private static final int[] TIMEOUTS_MILLIS = {1_000, 3_000, 15_000};

    private final Run run;
    private final SplittableRandom random;
    private final List<ClusterNode> nodes = new ArrayList<>();
    private final Ledger ledger = new Ledger();
    private final ClientKnowledge knowledge;
    private final ErasedStreams erased = new ErasedStreams(ledger, new SplittableRandom());
    private final List<Checker> checkers = new ArrayList<>();
    private final List<ClusterWriter> writers = new ArrayList<>();
    private final List<ClusterReader> readers = new ArrayList<>();
    private final List<Follower> followers = new ArrayList<>();
    private final List<Thread> load = new ArrayList<>();
    private final ConcurrentLinkedQueue<RuntimeException> violations =
            new ConcurrentLinkedQueue<>();
    private volatile boolean stopping;

    /** Prepares a new cluster, with a node in each of these places. */
    ClusterUnderTest(Run run, Shape shape, List<ClusterPlace> places) {
        this.run = run;
        this.random = run.random();
        this.knowledge = new ClientKnowledge(shape.partitions());
        List<InetSocketAddress> addresses = places.stream().map(ClusterPlace::clients).toList();
        Map<String, String> settings = new HashMap<>(shape.settings());
        settings.putAll(settingsOf(places));
        for (int i = 0; i < places.size(); i++) {
            nodes.add(new ClusterNode(run, i, places.get(i), settings));
            checkers.add(new Checker(ledger, erased, shape.partitions(), random.split()));
        }
        followers.add(Follower.ofCluster(Map.of(), addresses));
        Map<String, UUID> shared = new HashMap<>();
        for (int i = 0; i < shape.partitions(); i += 2) {
            shared.put(ClusterWriter.sharedStream(i), ClusterWriter.keyOf(i));
        }
        followers.add(Follower.ofCluster(shared, addresses));
        for (int i = 0; i < WRITERS_OF_PARTITION * shape.partitions(); i++) {
            int timeout = TIMEOUTS_MILLIS[i % TIMEOUTS_MILLIS.length];
            writers.add(
                    new ClusterWriter(
                            "w" + i,
                            i % shape.partitions(),
                            new RoamingClient(addresses, random.split(), timeout),
                            ledger,
                            knowledge,
                            random.split()));
        }
        for (int i = 0; i < READERS; i++) {
            int timeout = TIMEOUTS_MILLIS[i % TIMEOUTS_MILLIS.length];
            readers.add(
                    new ClusterReader(
                            new RoamingClient(addresses, random.split(), timeout),
                            knowledge,
                            shape.partitions(),
                            random.split()));
        }
    }

    /** Settings that make nodes in these places a cluster, each with all partitions. */
    static Map<String, String> settingsOf(List<ClusterPlace> places) {
        Map<String, String> settings = new HashMap<>();
        settings.put("SIERRA_NODE_COUNT", Integer.toString(places.size()));
        settings.put("SIERRA_REPLICATION_FACTOR", Integer.toString(places.size()));
        settings.put("SIERRA_CLUSTER_INSECURE", "true");
        settings.put(
                "SIERRA_ACCESS_PROTECTED_MODE", "false"); // nodes may have a network of their own
        settings.put(
                "SIERRA_NETWORK_PEERS",
                places.stream()
                        .map(place -> ClusterPlace.text(place.others()))
                        .collect(Collectors.joining(",")));
        return settings;
    }

    List<ClusterNode> nodes() {
        return nodes;
    }

    ClientKnowledge knowledge() {
        return knowledge;
    }

    Ledger ledger() {
        return ledger;
    }

    ErasedStreams erased() {
        return erased;
    }

    /** Creates a client that knows all nodes. */
    RoamingClient newClient(int timeoutMillis) {
        return new RoamingClient(
                nodes.stream().map(ClusterNode::address).toList(), random.split(), timeoutMillis);
    }

    /** Starts all nodes that are down, and waits until they are ready. */
    void start() throws IOException, InterruptedException {
        List<ClusterNode> down = nodes.stream().filter(node -> !node.isUp()).toList();
        for (ClusterNode node : down) {
            node.launch();
        }
        for (ClusterNode node : down) {
            node.awaitReady();
        }
    }

    /** Starts the clients, which run until {@link #stopLoad}. */
    void startLoad() {
        startLoad(/* slowness= */ 1);
    }

    /** The same, with pauses between their commands that are longer by this factor. */
    void startLoad(int slowness) {
        stopping = false;
        for (ClusterWriter writer : writers) {
            addLoad(isStopping -> writer.run(isStopping, slowness));
        }
        for (ClusterReader reader : readers) {
            addLoad(isStopping -> reader.run(isStopping, slowness));
        }
    }

    /** A part of the load. */
    interface Client {
        void run(BooleanSupplier isStopping) throws InterruptedException;
    }

    /** Starts one more client, which runs until {@link #stopLoad}. */
    void addLoad(Client client) {
        load.add(Thread.ofVirtual().start(() -> run(client)));
    }

    private void run(Client client) {
        try {
            client.run(() -> stopping);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException e) {
            violations.add(e);
        }
    }

    /** Stops the clients; every append has an outcome then. */
    void stopLoad() throws InterruptedException {
        stopping = true;
        for (Thread thread : load) {
            thread.join();
        }
        load.clear();
        requireNoViolation();
    }

    /** Throws the first violation that a client has found. */
    void requireNoViolation() {
        RuntimeException violation = violations.poll();
        if (violation != null) {
            throw violation;
        }
    }

    /** Status of the cluster according to a node, or null if it does not answer. */
    @Nullable ClusterStatus status(ClusterNode node) {
        try (Connection connection = new Connection(node.address(), STATUS_TIMEOUT_MILLIS)) {
            RespValue reply = connection.call("INFO", "cluster");
            return ClusterInfo.parse(reply.toString()).orElse(null);
        } catch (IOException _) {
            return null;
        }
    }

    /** The node that leads most partitions; null if no leader is known. */
    @Nullable ClusterNode mostLeading() {
        for (ClusterNode asked : nodes) {
            ClusterStatus status = status(asked);
            if (status != null) {
                int[] led = new int[nodes.size()];
                status.partitions().stream()
                        .filter(partition -> partition.leader() >= 0)
                        .forEach(partition -> led[partition.leader()]++);
                return nodes.stream()
                        .filter(node -> led[node.index()] > 0)
                        .max(Comparator.comparingInt(node -> led[node.index()]))
                        .orElse(null);
            }
        }
        return null;
    }

    /** A fault in a node. */
    interface Blow {
        void strike() throws IOException, InterruptedException;
    }

    /**
     * Causes a fault. Returns the longest time without an acknowledgement in any partition, until
     * all partitions have had one again.
     */
    long longestGapMillis(Blow blow) throws IOException, InterruptedException {
        knowledge.measureGaps();
        blow.strike();
        long since = System.nanoTime();
        Violation.unlessWithin(
                PATIENCE_SECONDS,
                () -> knowledge.hasAcknowledgedSince(since),
                () -> "some partition has acknowledged nothing");
        return knowledge.longestGapMillis();
    }

    /** Waits until every node is a voter in every partition. */
    void awaitMembers() throws InterruptedException {
        Violation.unlessWithin(
                PATIENCE_SECONDS,
                () -> nodes.stream().map(this::status).allMatch(this::isComplete),
                () -> "not all nodes are members of all partitions");
    }

    private boolean isComplete(@Nullable ClusterStatus status) {
        return status != null
                && status.partitions().stream()
                        .allMatch(partition ->
                                partition.leader() >= 0
                                        && partition.voters().size() == nodes.size());
    }

    /** Waits until every node has confirmed all entries that any node has confirmed by now. */
    void awaitCaughtUp() throws InterruptedException {
        Map<Integer, Long> known = new HashMap<>();
        for (ClusterNode node : nodes) {
            ClusterStatus status = status(node);
            if (status != null) {
                for (ClusterStatus.Partition partition : status.partitions()) {
                    known.merge(partition.id(), partition.confirmedIndex(), Math::max);
                }
            }
        }
        Violation.unlessWithin(
                PATIENCE_SECONDS,
                () ->
                        nodes.stream()
                                .map(this::status)
                                .allMatch(status -> status != null && reaches(status, known)),
                () -> "a node does not catch up");
    }

    private static boolean reaches(ClusterStatus status, Map<Integer, Long> known) {
        return status.partitions().stream()
                .allMatch(partition ->
                        partition.confirmedIndex() >= known.getOrDefault(partition.id(), 0L));
    }

    /** Waits until all nodes have confirmed the same entries, and none are under way. */
    void awaitEqualLogs() throws InterruptedException {
        Deadline deadline = new Deadline(PATIENCE_SECONDS);
        List<String> ends = ends();
        while (Set.copyOf(ends).size() > 1 || ends.contains("")) {
            Violation.unless(
                    !deadline.isOver(),
                    "after %d s logs still end in different places:\n  %s",
                    PATIENCE_SECONDS,
                    String.join("\n  ", ends));
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
            ends = ends();
        }
    }

    /** Ends of the logs for each node; an empty text if an entry is unconfirmed or unknown. */
    private List<String> ends() {
        List<String> ends = new ArrayList<>();
        for (ClusterNode node : nodes) {
            ClusterStatus status = status(node);
            ends.add(
                    status != null
                                    && isComplete(status)
                                    && status.partitions().stream()
                                            .allMatch(p -> p.confirmedIndex() == p.lastIndex())
                            ? status.partitions().stream()
                                    .map(p -> p.id() + ":" + p.confirmedIndex())
                                    .collect(Collectors.joining(" "))
                            : "");
        }
        return ends;
    }

    /** Compares all nodes with each other and with the clients' knowledge. */
    void check(boolean thoroughly) throws IOException, InterruptedException {
        awaitEqualLogs();
        for (ClusterNode node : nodes) {
            try {
                checkers.get(node.index()).check(node.address(), thoroughly, Set.of());
            } catch (Violation e) {
                throw new Violation(node + ": " + e.getMessage());
            }
        }
        List<List<StoredEvent>> first = checkers.getFirst().partitions();
        for (ClusterNode node : nodes) {
            Violation.unless(
                    checkers.get(node.index()).partitions().equals(first),
                    "%s and node 0 do not have the same events in the same order",
                    node);
        }
        knowledge.check(first);
        for (Follower follower : followers) {
            follower.check(first);
        }
        run.count("checks", 1);
    }

    /** Stops all nodes in an orderly way and checks their files. */
    void stopAndVerify() throws IOException, InterruptedException {
        for (ClusterNode node : nodes) {
            node.terminate();
        }
        for (ClusterNode node : nodes) {
            node.verify();
        }
    }

    /** Adds the clients' results to the summary. */
    void report() {
        run.count("acknowledged", ledger.events(Outcome.STORED));
        run.count("refused", ledger.events(Outcome.REFUSED));
    }

    @Override
    public void close() {
        stopping = true;
        followers.forEach(Follower::close);
        load.forEach(Thread::interrupt);
        nodes.forEach(ClusterNode::close);
    }
}
