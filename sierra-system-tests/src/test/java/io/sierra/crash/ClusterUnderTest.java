package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;
import static io.sierra.crash.InvariantViolation.requireWithin;

import io.sierra.client.resp.RespValue;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.crash.AppendAttempt.Outcome;
import io.sierra.crash.ClientReplyHistory.SharedEvent;
import io.sierra.crash.StoreUnderTest.StoreLayout;
import io.sierra.server.info.ClusterInfoSection;
import io.sierra.testing.LoadAwareDeadline;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** A running cluster, the clients that put load on it, and the record of their replies. */
final class ClusterUnderTest implements AutoCloseable {
    private static final int WRITERS_PER_PARTITION = 3;
    private static final int READERS = 4;
    private static final int WAIT_TIMEOUT_SECONDS = 90;
    private static final int POLL_MILLIS = 200;
    private static final int STATUS_TIMEOUT_MILLIS = 5_000;

    /** Timeouts after which clients fail over to another node. */
    private static final int[] TIMEOUTS_MILLIS = {1_000, 3_000, 15_000};

    private final ScenarioContext run;
    private final SplittableRandom random;
    private final int partitionCount;
    private final List<ClusterNode> nodes = new ArrayList<>();
    private final AppendLedger ledger = new AppendLedger();
    private final ClientReplyHistory replyHistory;
    private final ErasureTracker erased = new ErasureTracker(ledger, new SplittableRandom());
    private final List<StoreChecker> checkers = new ArrayList<>();
    private final List<ClusterWriter> writers = new ArrayList<>();
    private final List<ClusterReader> readers = new ArrayList<>();
    private final List<ResumingSubscriber> subscribers = new ArrayList<>();
    private final List<Thread> load = new ArrayList<>();
    private final ConcurrentLinkedQueue<RuntimeException> violations =
            new ConcurrentLinkedQueue<>();
    private volatile boolean stopping;

    /** Prepares a new cluster with one node per location, without starting it. */
    ClusterUnderTest(ScenarioContext run, StoreLayout shape, List<NodeLocation> places) {
        this.run = run;
        this.random = run.random();
        this.partitionCount = shape.partitions();
        this.replyHistory = new ClientReplyHistory(shape.partitions());
        List<InetSocketAddress> addresses = places.stream().map(NodeLocation::clients).toList();
        Map<String, String> settings = new HashMap<>(shape.settings());
        settings.putAll(settingsOf(places));
        for (int i = 0; i < places.size(); i++) {
            nodes.add(new ClusterNode(run, i, places.get(i), settings));
            checkers.add(new StoreChecker(ledger, erased, shape.partitions(), random.split()));
        }
        subscribers.add(ResumingSubscriber.ofCluster(Map.of(), addresses));
        Map<String, UUID> shared = new HashMap<>();
        for (int i = 0; i < shape.partitions(); i += 2) {
            shared.put(ClusterWriter.sharedStream(i), ClusterWriter.keyOf(i));
        }
        subscribers.add(ResumingSubscriber.ofCluster(shared, addresses));
        for (int i = 0; i < WRITERS_PER_PARTITION * shape.partitions(); i++) {
            int timeout = TIMEOUTS_MILLIS[i % TIMEOUTS_MILLIS.length];
            writers.add(
                    new ClusterWriter(
                            "w" + i,
                            i % shape.partitions(),
                            new FailoverClient(addresses, random.split(), timeout),
                            ledger,
                            replyHistory,
                            random.split()));
        }
        for (int i = 0; i < READERS; i++) {
            int timeout = TIMEOUTS_MILLIS[i % TIMEOUTS_MILLIS.length];
            readers.add(newReader(newClient(timeout)));
        }
    }

    /** Returns the settings for a cluster in which every node replicates every partition. */
    static Map<String, String> settingsOf(List<NodeLocation> places) {
        Map<String, String> settings = new HashMap<>();
        settings.put("SIERRA_NODE_COUNT", Integer.toString(places.size()));
        settings.put("SIERRA_REPLICATION_FACTOR", Integer.toString(places.size()));
        settings.put("SIERRA_CLUSTER_INSECURE", "true");
        settings.put("SIERRA_ACCESS_PROTECTED_MODE", "false"); // nodes may be in network namespaces
        settings.put(
                "SIERRA_NETWORK_PEERS",
                places.stream()
                        .map(place -> NodeLocation.text(place.peers()))
                        .collect(Collectors.joining(",")));
        return settings;
    }

    List<ClusterNode> nodes() {
        return nodes;
    }

    ClientReplyHistory replyHistory() {
        return replyHistory;
    }

    AppendLedger ledger() {
        return ledger;
    }

    ErasureTracker erased() {
        return erased;
    }

    /** Creates a client that can fail over between all nodes. */
    FailoverClient newClient(int timeoutMillis) {
        return new FailoverClient(
                nodes.stream().map(ClusterNode::address).toList(), random.split(), timeoutMillis);
    }

    /** Creates a client that connects only to one node. */
    FailoverClient newClient(ClusterNode node, int timeoutMillis) {
        return newClient(timeoutMillis).pinnedTo(node.index());
    }

    /** Creates a reader whose replies are checked with those of the other clients. */
    ClusterReader newReader(FailoverClient client) {
        return new ClusterReader(client, replyHistory, partitionCount, random.split());
    }

    /** Waits for an acknowledged event in a partition's shared stream, and returns the last. */
    SharedEvent awaitShared(int partition) throws InterruptedException {
        requireWithin(
                WAIT_TIMEOUT_SECONDS,
                () -> replyHistory.lastShared(partition) != null,
                () -> "the shared stream of partition " + partition + " has no event");
        return Objects.requireNonNull(replyHistory.lastShared(partition));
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

    /** Starts the clients, with their pauses multiplied by {@code slowness}. */
    void startLoad(int slowness) {
        stopping = false;
        for (ClusterWriter writer : writers) {
            addLoad(isStopping -> writer.run(isStopping, slowness));
        }
        for (ClusterReader reader : readers) {
            addLoad(isStopping -> reader.run(isStopping, slowness));
        }
    }

    /** A client that generates load until it is told to stop. */
    interface LoadClient {
        void run(BooleanSupplier isStopping) throws InterruptedException;
    }

    /** Starts one more client, which runs until {@link #stopLoad}. */
    void addLoad(LoadClient client) {
        load.add(Thread.ofVirtual().start(() -> run(client)));
    }

    private void run(LoadClient client) {
        try {
            client.run(() -> stopping);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException e) {
            violations.add(e);
        }
    }

    /** Stops the clients. Afterwards the outcome of every append is known. */
    void stopLoad() throws InterruptedException {
        stopping = true;
        for (Thread thread : load) {
            thread.join();
        }
        load.clear();
        requireNoViolation();
    }

    void requireNoViolation() {
        RuntimeException violation = violations.poll();
        if (violation != null) {
            throw violation;
        }
    }

    /** Returns the cluster status as a node reports it, or null if the node does not reply. */
    @Nullable ClusterStatus status(ClusterNode node) {
        try (ScenarioConnection connection =
                new ScenarioConnection(node.address(), STATUS_TIMEOUT_MILLIS)) {
            RespValue reply = connection.call("INFO", "cluster");
            return ClusterInfoSection.parse(reply.toString()).orElse(null);
        } catch (IOException _) {
            return null;
        }
    }

    /** Returns the node that leads the most partitions, or null if no leader is known. */
    @Nullable ClusterNode busiestLeader() {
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

    interface NodeFault {
        void inject() throws IOException, InterruptedException;
    }

    /**
     * Injects a fault, and waits until every partition acknowledges appends again. Returns the
     * longest interval without an acknowledgement in any partition.
     */
    long longestGapMillis(NodeFault nodeFault) throws IOException, InterruptedException {
        replyHistory.measureGaps();
        nodeFault.inject();
        long since = System.nanoTime();
        requireWithin(
                WAIT_TIMEOUT_SECONDS,
                () -> replyHistory.hasAcknowledgedSince(since),
                () -> "some partition has acknowledged nothing");
        return replyHistory.longestGapMillis();
    }

    /** Waits until every partition has a leader and all its voters. */
    void awaitMembers() throws InterruptedException {
        requireWithin(
                WAIT_TIMEOUT_SECONDS,
                () -> nodes.stream().map(this::status).allMatch(this::isComplete),
                () -> "not all partitions have their voters");
    }

    private boolean isComplete(@Nullable ClusterStatus status) {
        return status != null
                && status.partitions().stream()
                        .allMatch(partition ->
                                partition.leader() >= 0 && hasAllVoters(partition, status));
    }

    private boolean hasAllVoters(ClusterStatus.Partition partition, ClusterStatus status) {
        return status.replicationFactor() >= nodes.size()
                ? partition.voters().size() == nodes.size()
                : status.nodeCount() == nodes.size()
                        && Set.copyOf(partition.voters()).equals(Set.copyOf(partition.wanted()));
    }

    /** Waits until every partition has acknowledged another append. */
    void awaitAppends() throws InterruptedException {
        long since = System.nanoTime();
        requireWithin(
                WAIT_TIMEOUT_SECONDS,
                () -> replyHistory.hasAcknowledgedSince(since),
                () -> "some partition has acknowledged nothing");
    }

    /** Waits until every node has committed all entries that any node has committed so far. */
    void awaitCaughtUp() throws InterruptedException {
        Map<Integer, Long> known = new HashMap<>();
        for (ClusterNode node : nodes) {
            ClusterStatus status = status(node);
            if (status != null) {
                for (ClusterStatus.Partition partition : status.partitions()) {
                    known.merge(partition.id(), partition.committedIndex(), Math::max);
                }
            }
        }
        requireWithin(
                WAIT_TIMEOUT_SECONDS,
                () ->
                        nodes.stream()
                                .map(this::status)
                                .allMatch(status -> status != null && reaches(status, known)),
                () -> "a node does not catch up");
    }

    private static boolean reaches(ClusterStatus status, Map<Integer, Long> known) {
        return status.partitions().stream()
                .allMatch(partition ->
                        partition.committedIndex() >= known.getOrDefault(partition.id(), 0L));
    }

    /** Waits until all nodes have committed the same entries, and no entry is in flight. */
    void awaitEqualLogs() throws InterruptedException {
        LoadAwareDeadline deadline = new LoadAwareDeadline(WAIT_TIMEOUT_SECONDS);
        List<String> ends = logEnds();
        while (Set.copyOf(ends).size() > 1 || ends.contains("")) {
            require(
                    !deadline.isExpired(),
                    "after %d s logs still end in different places:\n  %s",
                    WAIT_TIMEOUT_SECONDS,
                    String.join("\n  ", ends));
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
            ends = logEnds();
        }
    }

    /** Returns each node's commit indexes as text; empty if unknown or still changing. */
    private List<String> logEnds() {
        List<String> ends = new ArrayList<>();
        for (ClusterNode node : nodes) {
            ClusterStatus status = status(node);
            ends.add(
                    status != null
                                    && isComplete(status)
                                    && status.partitions().stream()
                                            .allMatch(p ->
                                                    p.committedIndex() == p.lastIndex()
                                                            || !p.voters().contains(node.index()))
                            ? status.partitions().stream()
                                    .map(p -> p.id() + ":" + p.committedIndex())
                                    .collect(Collectors.joining(" "))
                            : "");
        }
        return ends;
    }

    /** Compares all nodes with each other and with the replies that clients received. */
    void check(boolean thoroughly) throws IOException, InterruptedException {
        awaitEqualLogs();
        for (ClusterNode node : nodes) {
            try {
                checkers.get(node.index()).check(node.address(), thoroughly, Set.of());
            } catch (InvariantViolation e) {
                throw new InvariantViolation(node + ": " + e.getMessage());
            }
        }
        List<List<StoredEvent>> first = checkers.get(nodes.getFirst().index()).partitions();
        for (ClusterNode node : nodes) {
            require(
                    checkers.get(node.index()).partitions().equals(first),
                    "%s and the first node do not have the same events in the same order",
                    node);
        }
        replyHistory.check(first);
        for (ResumingSubscriber subscriber : subscribers) {
            subscriber.check(first);
        }
        run.count("checks", 1);
    }

    /** Like {@link #check}, but looks up only a sample of ids, which is slow on many nodes. */
    void checkWithSampleOfIds() throws IOException, InterruptedException {
        checkers.forEach(StoreChecker::markAllAsOld);
        check(/* thoroughly= */ false);
    }

    /** Shuts down all nodes cleanly and verifies their files. */
    void stopAndVerify() throws IOException, InterruptedException {
        for (ClusterNode node : nodes) {
            node.terminate();
        }
        for (ClusterNode node : nodes) {
            node.verify();
        }
    }

    void report() {
        run.count("acknowledged", ledger.events(Outcome.STORED));
        run.count("rejected", ledger.events(Outcome.REJECTED));
    }

    @Override
    public void close() {
        stopping = true;
        subscribers.forEach(ResumingSubscriber::close);
        load.forEach(Thread::interrupt);
        nodes.forEach(ClusterNode::close);
    }
}
