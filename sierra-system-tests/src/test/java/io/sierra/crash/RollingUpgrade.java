package io.sierra.crash;

import io.sierra.crash.StoreUnderTest.Shape;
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
 * The way of one cluster from an earlier release to this version. Nodes go up and back at random,
 * stopped or killed, while clients append, read, follow, work as a group, and ask for what the old
 * release does not know. Then all are upgraded, and everything has to work.
 */
final class RollingUpgrade {
    private static final int MIN_STEPS = 3;
    private static final int MAX_STEPS = 10;
    private static final int MIN_PAUSE_MILLIS = 300;
    private static final int MAX_PAUSE_MILLIS = 3_000;
    private static final int MAX_ERASE_DELAY_MILLIS = 3_000;
    private static final int PATIENCE_SECONDS = 120;

    /** Leaves the processors to the starts of nodes, of which this story consists. */
    private static final int SLOWNESS = 50;

    /** No process lives long enough for the second compiler to pay. */
    private static final Map<String, String> SHORT_LIFE =
            Map.of("JAVA_TOOL_OPTIONS", "-XX:TieredStopAtLevel=1");

    private final Run run;
    private final Path release;
    private final ClusterUnderTest cluster;
    private final SplittableRandom random;
    private final ReleaseMix mix;
    private final NewRecordWriter newRecords;
    private final TransactionWriter transactions;
    private final List<String> story = new ArrayList<>();

    private RollingUpgrade(Run run, Path release, ClusterUnderTest cluster, ReleaseMix mix) {
        this.run = run;
        this.release = release;
        this.cluster = cluster;
        this.random = run.random();
        this.mix = mix;
        this.newRecords = new NewRecordWriter(cluster, mix, random.split());
        this.transactions =
                new TransactionWriter(cluster, Shape.SMALL.partitions(), random.split());
    }

    /**
     * Founds a cluster with the release in this directory, upgrades it and checks it.
     *
     * @return what has happened to the nodes
     */
    static String run(Run run, Path release, ClusterUnderTest cluster)
            throws IOException, InterruptedException {
        // One by one: on a slow machine, released nodes that begin alone may never meet.
        for (ClusterNode node : cluster.nodes()) {
            node.use(release, SHORT_LIFE);
            node.launch();
            node.awaitReady();
        }
        cluster.awaitMembers();
        ReleaseMix mix;
        try (Connection server = new Connection(cluster.nodes().getFirst().address())) {
            mix = new ReleaseMix(run.nodes(), NewRecord.unknownTo(server));
        }
        RollingUpgrade upgrade = new RollingUpgrade(run, release, cluster, mix);
        try (WorkerGroup group =
                new WorkerGroup(cluster.nodes().stream().map(ClusterNode::address).toList())) {
            upgrade.upgrade();
            upgrade.finish(group);
        } catch (Violation | IOException e) {
            run.say("so far: %s", upgrade.story());
            cluster.requireNoViolation(); // what a client has seen is nearer to the cause
            throw e;
        }
        return upgrade.story();
    }

    private String story() {
        return String.join(", ", story);
    }

    private void upgrade() throws IOException, InterruptedException {
        cluster.startLoad(SLOWNESS);
        cluster.addLoad(newRecords);
        cluster.addLoad(transactions);
        pause();
        for (int steps = random.nextInt(MIN_STEPS, MAX_STEPS + 1); steps > 0; steps--) {
            newRecords.rest(random.nextInt(4) == 0);
            List<ClusterNode> nodes = shuffledNodes();
            int count = random.nextInt(5) > 0 ? 1 : 1 + random.nextInt(nodes.size());
            restartAtRandom(nodes.subList(0, count));
        }
        boolean goesBackOnceMore = random.nextBoolean();
        newRecords.rest(goesBackOnceMore);
        upgradeAll();
        if (goesBackOnceMore) {
            restart(shuffledNodes().getFirst(), /* toOld= */ true);
            newRecords.rest(false);
            pause();
            upgradeAll();
        }
        awaitAllKinds();
        ClusterNode away = shuffledNodes().getFirst();
        stop(away, /* kills= */ true);
        awaitAllKinds(); // after the first record of a kind, nodes may be down
        start(away, /* asOld= */ true);
        settle();
        upgradeAll();
    }

    private List<ClusterNode> shuffledNodes() {
        List<ClusterNode> nodes = new ArrayList<>(cluster.nodes());
        Collections.shuffle(nodes, new Random(random.nextLong()));
        return nodes;
    }

    /** Ends nodes together, and starts one after the other, mostly with the other release. */
    private void restartAtRandom(List<ClusterNode> nodes) throws IOException, InterruptedException {
        for (ClusterNode node : nodes) {
            stop(node, random.nextBoolean());
        }
        for (ClusterNode node : nodes) {
            pause();
            boolean isOld = mix.isOld(node.index());
            start(node, isOld ? random.nextInt(6) == 0 : random.nextInt(3) > 0);
        }
        if (random.nextInt(4) > 0) { // else the next step meets nodes that still catch up
            settle();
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
        settle();
    }

    private void stop(ClusterNode node, boolean kills) throws IOException, InterruptedException {
        requireUp(node);
        story.add((kills ? "kill " : "stop ") + node.index());
        if (kills) {
            node.kill();
        } else {
            node.terminate();
        }
    }

    /** Starts a node; with this version if the old release rightly refuses the store. */
    private void start(ClusterNode node, boolean asOld) throws IOException, InterruptedException {
        if (asOld && startedOld(node)) {
            return;
        }
        story.add(node.index() + " new");
        mix.onUpgrade(node.index());
        node.use(run.home(), settingsWithErasing());
        node.launch();
        node.awaitReady();
    }

    private boolean startedOld(ClusterNode node) throws IOException, InterruptedException {
        story.add(node.index() + " old");
        node.use(
                release,
                mix.oldReleaseKnows(NewRecord.ERASURE) ? settingsWithErasing() : SHORT_LIFE);
        node.launch();
        if (!node.server().awaitReady()) {
            var _ = node.server().awaitExit(PATIENCE_SECONDS);
            mix.onOldRefusal(node.index(), String.join("\n  ", node.server().log()));
            story.add("refused");
            run.count("stores refused by the old release", 1);
            return false;
        }
        run.count("downgrades", mix.isOld(node.index()) ? 0 : 1);
        mix.onOldStart(node.index());
        return true;
    }

    private Map<String, String> settingsWithErasing() {
        Map<String, String> settings = new HashMap<>(SHORT_LIFE);
        settings.put(
                "SIERRA_ERASE_DELAY_MS", Integer.toString(random.nextInt(MAX_ERASE_DELAY_MILLIS)));
        return settings;
    }

    /** Follows the manual: the next node has to wait until this one has caught up. */
    private void settle() throws InterruptedException {
        cluster.awaitMembers();
        cluster.awaitCaughtUp();
        long since = System.nanoTime();
        Violation.unlessWithin(
                PATIENCE_SECONDS,
                () -> cluster.knowledge().hasAcknowledgedSince(since),
                () -> "some partition has acknowledged nothing");
        pause();
        cluster.nodes().forEach(RollingUpgrade::requireUp);
    }

    private static void requireUp(ClusterNode node) {
        Violation.unless(node.isUp(), "%s has ended by itself", node);
    }

    /** Waits until the cluster has taken one more of everything that the old release may lack. */
    private void awaitAllKinds() throws InterruptedException {
        for (NewRecord kind : NewRecord.values()) {
            long before = mix.acknowledged(kind);
            Violation.unlessWithin(
                    PATIENCE_SECONDS,
                    () -> mix.acknowledged(kind) > before,
                    () ->
                            "upgraded nodes, whose last refusal was %s, take no %s"
                                    .formatted(newRecords.lastRefusal(), kind));
        }
        long before = transactions.storedWithCheck();
        Violation.unlessWithin(
                PATIENCE_SECONDS,
                () -> transactions.storedWithCheck() > before,
                () -> "upgraded nodes take no ECHECK");
    }

    private void finish(WorkerGroup group) throws IOException, InterruptedException {
        cluster.stopLoad();
        group.finish(cluster.ledger());
        try (Connection server = new Connection(shuffledNodes().getFirst().address())) {
            cluster.erased().awaitEnd(server);
        }
        cluster.check(false);
        cluster.stopAndVerify();
        for (ClusterNode node : cluster.nodes()) {
            cluster.erased().requireGone(node.data());
        }
        cluster.report();
        for (NewRecord kind : NewRecord.values()) {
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
