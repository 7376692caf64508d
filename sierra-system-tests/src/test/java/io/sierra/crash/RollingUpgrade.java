package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;
import static io.sierra.crash.InvariantViolation.requireWithin;

import io.sierra.cluster.status.ClusterStatus;
import io.sierra.crash.StoreUnderTest.StoreLayout;
import io.sierra.testing.LoadAwareDeadline;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;

/**
 * Upgrades one cluster from the previous release to the current version. Nodes are stopped or
 * killed, and upgraded or downgraded, at random. Meanwhile clients append, read, subscribe, consume
 * as a group, and enable store features. Finally all nodes are upgraded, and every feature must
 * work.
 */
final class RollingUpgrade {
    private static final int MIN_STEPS = 3;
    private static final int MAX_STEPS = 10;
    private static final int MIN_PAUSE_MILLIS = 300;
    private static final int MAX_PAUSE_MILLIS = 3_000;
    private static final int MAX_ERASE_DELAY_MILLIS = 3_000;
    private static final int WAIT_TIMEOUT_SECONDS = 120;
    private static final int READ_TIMEOUT_MILLIS = 15_000;

    /** Slows the clients to leave CPU time for node startups, which dominate this scenario. */
    private static final int SLOWNESS = 50;

    /** Disables the C2 compiler, because no process runs long enough to benefit from it. */
    static final Map<String, String> QUICK_START =
            Map.of("JAVA_TOOL_OPTIONS", "-XX:TieredStopAtLevel=1");

    private final ScenarioContext run;
    private final Path release;
    private final ClusterUnderTest cluster;
    private final SplittableRandom random;
    private final Set<ClusterNode> oldNodes;
    private final VersionGatedRecordWriter newRecords;
    private final TransactionWriter transactions;
    private final List<String> history = new ArrayList<>();

    private RollingUpgrade(ScenarioContext run, Path release, ClusterUnderTest cluster) {
        this.run = run;
        this.release = release;
        this.cluster = cluster;
        this.random = run.random();
        this.oldNodes = new HashSet<>(cluster.nodes());
        this.newRecords = new VersionGatedRecordWriter(cluster, random.split());
        this.transactions =
                new TransactionWriter(cluster, StoreLayout.SMALL.partitions(), random.split());
    }

    /**
     * Creates a cluster with the release built in {@code release}, then upgrades and checks it.
     *
     * @return a description of the stops and starts
     */
    static String run(ScenarioContext run, Path release, ClusterUnderTest cluster)
            throws IOException, InterruptedException {

        for (ClusterNode node : cluster.nodes()) {
            node.use(release, QUICK_START);
            node.launch();
            node.awaitReady();
        }
        cluster.awaitMembers();

        RollingUpgrade upgrade = new RollingUpgrade(run, release, cluster);
        try (ConsumerGroupWorkload group =
                new ConsumerGroupWorkload(
                        cluster.nodes().stream().map(ClusterNode::address).toList())) {
            upgrade.upgrade();
            upgrade.finish(group);
        } catch (InvariantViolation | IOException e) {
            run.log("so far: %s", upgrade.history());
            cluster.requireNoViolation(); // a client's violation is closer to the cause
            throw e;
        }
        return upgrade.history();
    }

    private String history() {
        return String.join(", ", history);
    }

    private void upgrade() throws IOException, InterruptedException {
        cluster.startLoad(SLOWNESS);
        cluster.addLoad(newRecords);
        cluster.addLoad(transactions);
        pause();
        upgradeFirstNode();
        for (int steps = random.nextInt(MIN_STEPS, MAX_STEPS + 1); steps > 0; steps--) {
            newRecords.setPaused(random.nextInt(4) == 0);
            List<ClusterNode> nodes = shuffledNodes();
            int count = random.nextInt(5) > 0 ? 1 : 1 + random.nextInt(nodes.size());
            restartAtRandom(nodes.subList(0, count));
        }
        boolean downgradesAgain = random.nextBoolean();
        newRecords.setPaused(downgradesAgain);
        upgradeAll();
        if (downgradesAgain) {
            restart(shuffledNodes().getFirst(), /* toOld= */ true);
            newRecords.setPaused(false);
            pause();
            upgradeAll();
        }
        awaitAllKinds();
        ClusterNode stopped = shuffledNodes().getFirst();
        stop(stopped, /* kills= */ true);
        awaitAllKinds(); // a feature in use works with a node down
        start(stopped, /* asOld= */ true);
        awaitStable();
        upgradeAll();
    }

    /**
     * Upgrades one node, and sends it every kind of read for every partition. The previous release
     * then leads some of the partitions, and has all other votes in the rest.
     */
    private void upgradeFirstNode() throws IOException, InterruptedException {
        ClusterNode upgraded = shuffledNodes().getFirst();
        restart(upgraded, /* toOld= */ false);
        requireWithin(
                WAIT_TIMEOUT_SECONDS,
                () -> leadsSomePartitions(upgraded),
                () -> "the releases do not share the leadership");
        try (FailoverClient client = cluster.newClient(upgraded, READ_TIMEOUT_MILLIS)) {
            ClusterReader reader = cluster.newReader(client);
            for (int partition = 0; partition < StoreLayout.SMALL.partitions(); partition++) {
                for (LatestRead read : LatestRead.values()) {
                    LoadAwareDeadline deadline = new LoadAwareDeadline(WAIT_TIMEOUT_SECONDS);
                    while (!reader.read(read, cluster.awaitShared(partition))) {
                        require(!deadline.isExpired(), "%s serves no %s", upgraded, read);
                    }
                }
            }
        }
    }

    private boolean leadsSomePartitions(ClusterNode node) {
        ClusterStatus status = cluster.status(node);
        return status != null
                && status.partitions().stream().anyMatch(p -> p.leader() == node.index())
                && status.partitions().stream()
                        .anyMatch(p -> p.leader() >= 0 && p.leader() != node.index());
    }

    private List<ClusterNode> shuffledNodes() {
        List<ClusterNode> nodes = new ArrayList<>(cluster.nodes());
        Collections.shuffle(nodes, new Random(random.nextLong()));
        return nodes;
    }

    /** Stops the nodes together and restarts them one by one, usually with the other release. */
    private void restartAtRandom(List<ClusterNode> nodes) throws IOException, InterruptedException {
        for (ClusterNode node : nodes) {
            stop(node, random.nextBoolean());
        }
        for (ClusterNode node : nodes) {
            pause();
            boolean isOld = oldNodes.contains(node);
            start(node, isOld ? random.nextInt(6) == 0 : random.nextInt(3) > 0);
        }
        if (random.nextInt(4) > 0) { // otherwise the next step hits nodes that still lag
            awaitStable();
        }
    }

    private void upgradeAll() throws IOException, InterruptedException {
        for (ClusterNode node : shuffledNodes()) {
            if (oldNodes.contains(node)) {
                restart(node, /* toOld= */ false);
            }
        }
    }

    private void restart(ClusterNode node, boolean toOld) throws IOException, InterruptedException {
        stop(node, random.nextInt(3) == 0);
        start(node, toOld);
        awaitStable();
    }

    private void stop(ClusterNode node, boolean kills) throws IOException, InterruptedException {
        requireUp(node);
        history.add((kills ? "kill " : "stop ") + node.index());
        if (kills) {
            node.kill();
        } else {
            node.terminate();
        }
    }

    /** Starts a node with the previous release or the current version. */
    private void start(ClusterNode node, boolean asOld) throws IOException, InterruptedException {
        history.add(node.index() + (asOld ? " old" : " new"));
        if (!asOld) {
            oldNodes.remove(node);
        } else if (oldNodes.add(node)) {
            run.count("downgrades", 1);
        }
        node.use(asOld ? release : run.home(), settingsWithErasing());
        node.launch();
        node.awaitReady();
    }

    private Map<String, String> settingsWithErasing() {
        Map<String, String> settings = new HashMap<>(QUICK_START);
        settings.put(
                "SIERRA_ERASE_DELAY_MS", Integer.toString(random.nextInt(MAX_ERASE_DELAY_MILLIS)));
        return settings;
    }

    /** Waits until the cluster has caught up, as the manual requires between restarts. */
    private void awaitStable() throws InterruptedException {
        cluster.awaitMembers();
        cluster.awaitCaughtUp();
        cluster.awaitAppends();
        pause();
        cluster.nodes().forEach(RollingUpgrade::requireUp);
    }

    private static void requireUp(ClusterNode node) {
        require(node.isUp(), "%s has exited unexpectedly", node);
    }

    /** Waits until the cluster has accepted one more write of each store feature. */
    private void awaitAllKinds() throws InterruptedException {
        for (VersionGatedRecordType kind : VersionGatedRecordType.values()) {
            long before = newRecords.acknowledged(kind);
            requireWithin(
                    WAIT_TIMEOUT_SECONDS,
                    () -> newRecords.acknowledged(kind) > before,
                    () ->
                            "upgraded nodes, whose last error was %s, take no %s"
                                    .formatted(newRecords.lastRejection(), kind));
        }
        long before = transactions.storedWithCheck();
        requireWithin(
                WAIT_TIMEOUT_SECONDS,
                () -> transactions.storedWithCheck() > before,
                () -> "upgraded nodes take no ECHECK");
    }

    private void finish(ConsumerGroupWorkload group) throws IOException, InterruptedException {
        cluster.stopLoad();
        group.finish(cluster.ledger());
        try (ScenarioConnection server =
                new ScenarioConnection(shuffledNodes().getFirst().address())) {
            cluster.erased().awaitCompaction(server);
        }
        cluster.check(false);
        cluster.stopAndVerify();
        for (ClusterNode node : cluster.nodes()) {
            cluster.erased().requireRemovedFromDisk(node.data());
        }
        cluster.report();
        for (VersionGatedRecordType kind : VersionGatedRecordType.values()) {
            run.count(kind.toString(), newRecords.acknowledged(kind));
        }
        run.count("transactions", transactions.stored());
        run.count("events of groups", group.events());
    }

    private void pause() throws InterruptedException {
        TimeUnit.MILLISECONDS.sleep(random.nextInt(MIN_PAUSE_MILLIS, MAX_PAUSE_MILLIS));
        cluster.requireNoViolation();
    }
}
