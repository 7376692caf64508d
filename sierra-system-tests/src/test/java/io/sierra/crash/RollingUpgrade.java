package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;
import static io.sierra.crash.InvariantViolation.requireWithin;

import io.sierra.crash.StoreUnderTest.StoreLayout;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;

/**
 * Upgrades one cluster from an earlier release to the current version. Nodes are stopped or killed,
 * and upgraded or downgraded, at random. Meanwhile clients append, read, subscribe, consume as a
 * group, and use features that the old release lacks. Finally all nodes are upgraded, and every
 * feature must work.
 */
final class RollingUpgrade {
    private static final int MIN_STEPS = 3;
    private static final int MAX_STEPS = 10;
    private static final int MIN_PAUSE_MILLIS = 300;
    private static final int MAX_PAUSE_MILLIS = 3_000;
    private static final int MAX_ERASE_DELAY_MILLIS = 3_000;
    private static final int WAIT_TIMEOUT_SECONDS = 120;

    /** Slows the clients to leave CPU time for node startups, which dominate this scenario. */
    private static final int SLOWNESS = 50;

    /** Disables the C2 compiler, because no process runs long enough to benefit from it. */
    private static final Map<String, String> QUICK_START =
            Map.of("JAVA_TOOL_OPTIONS", "-XX:TieredStopAtLevel=1");

    private final ScenarioContext run;
    private final Path release;
    private final ClusterUnderTest cluster;
    private final SplittableRandom random;
    private final MixedVersionChecker mix;
    private final VersionGatedRecordWriter newRecords;
    private final TransactionWriter transactions;
    private final List<String> history = new ArrayList<>();

    private RollingUpgrade(
            ScenarioContext run, Path release, ClusterUnderTest cluster, MixedVersionChecker mix) {
        this.run = run;
        this.release = release;
        this.cluster = cluster;
        this.random = run.random();
        this.mix = mix;
        this.newRecords = new VersionGatedRecordWriter(cluster, mix, random.split());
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
        // Start nodes one by one: on a slow machine, old nodes that start in isolation may never
        // find each other.
        for (ClusterNode node : cluster.nodes()) {
            node.use(release, QUICK_START);
            node.launch();
            node.awaitReady();
        }
        cluster.awaitMembers();
        MixedVersionChecker mix;
        try (ScenarioConnection server =
                new ScenarioConnection(cluster.nodes().getFirst().address())) {
            mix = new MixedVersionChecker(run.nodes(), VersionGatedRecordType.unknownTo(server));
        }
        RollingUpgrade upgrade = new RollingUpgrade(run, release, cluster, mix);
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
            boolean isOld = mix.isOld(node.index());
            start(node, isOld ? random.nextInt(6) == 0 : random.nextInt(3) > 0);
        }
        if (random.nextInt(4) > 0) { // otherwise the next step hits nodes that still lag
            awaitStable();
        }
    }

    private void upgradeAll() throws IOException, InterruptedException {
        for (ClusterNode node : shuffledNodes()) {
            if (mix.isOld(node.index())) {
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

    /** Starts a node. Falls back to the current version if the old release rejects the store. */
    private void start(ClusterNode node, boolean asOld) throws IOException, InterruptedException {
        if (asOld && startedOld(node)) {
            return;
        }
        history.add(node.index() + " new");
        mix.onUpgrade(node.index());
        node.use(run.home(), settingsWithErasing());
        node.launch();
        node.awaitReady();
    }

    private boolean startedOld(ClusterNode node) throws IOException, InterruptedException {
        history.add(node.index() + " old");
        node.use(
                release,
                mix.oldReleaseKnows(VersionGatedRecordType.ERASURE)
                        ? settingsWithErasing()
                        : QUICK_START);
        node.launch();
        if (!node.server().awaitReady()) {
            var _ = node.server().awaitExit(WAIT_TIMEOUT_SECONDS);
            mix.onOldStartupFailure(node.index(), String.join("\n  ", node.server().log()));
            history.add("refused");
            run.count("stores refused by the old release", 1);
            return false;
        }
        run.count("downgrades", mix.isOld(node.index()) ? 0 : 1);
        mix.onOldStart(node.index());
        return true;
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
        long since = System.nanoTime();
        requireWithin(
                WAIT_TIMEOUT_SECONDS,
                () -> cluster.replyHistory().hasAcknowledgedSince(since),
                () -> "some partition has acknowledged nothing");
        pause();
        cluster.nodes().forEach(RollingUpgrade::requireUp);
    }

    private static void requireUp(ClusterNode node) {
        require(node.isUp(), "%s has exited unexpectedly", node);
    }

    /** Waits until the cluster has accepted one more write of each feature that is new. */
    private void awaitAllKinds() throws InterruptedException {
        for (VersionGatedRecordType kind : VersionGatedRecordType.values()) {
            long before = mix.acknowledged(kind);
            requireWithin(
                    WAIT_TIMEOUT_SECONDS,
                    () -> mix.acknowledged(kind) > before,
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
            run.count(kind.toString(), mix.acknowledged(kind));
        }
        run.count("transactions", transactions.stored());
        run.count("events of groups", group.events());
    }

    private void pause() throws InterruptedException {
        TimeUnit.MILLISECONDS.sleep(random.nextInt(MIN_PAUSE_MILLIS, MAX_PAUSE_MILLIS));
        cluster.requireNoViolation();
    }
}
