package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;
import static io.sierra.crash.InvariantViolation.requireWithin;

import io.sierra.crash.StoreUnderTest.StoreLayout;
import io.sierra.storage.SegmentCodec;
import io.sierra.storage.clone.CloneStagingDirectory;
import io.sierra.storage.meta.CloneId;
import io.sierra.testing.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Replaces each of three disks in turn, under load and with TLS between the nodes. The first clone
 * carries an uncompacted erasure, and is interrupted by kills of the receiver and the donor.
 */
final class CloneScenario {
    private static final int NODES = 3;
    private static final int WRITERS = 2;
    private static final int MAX_DELAY_MILLIS = 3_000;
    private static final int TIMEOUT_SECONDS = 90;
    private static final int SEGMENTS_BEFORE_KILL = 3;

    private static final String RATE = "SIERRA_CLUSTER_MOVE_BYTES_PER_SECOND";
    private static final String ERASE_DELAY = "SIERRA_ERASE_DELAY_MS";
    private static final String CLONE_BEGINS = "cloning the store of node ";

    private final ScenarioContext run;
    private final ClusterUnderTest cluster;
    private final ApplicationState state = new ApplicationState();
    private final ErasedSecrets secrets = new ErasedSecrets();
    private final StaggeredDeadlines deadlines = new StaggeredDeadlines();

    private CloneScenario(ScenarioContext run, ClusterUnderTest cluster) {
        this.run = run;
        this.cluster = cluster;
    }

    static void run(ScenarioContext run) throws IOException, InterruptedException {
        run.setCodec(SegmentCodec.NONE); // the files are searched for erased payloads
        for (int round = 0; round < run.rounds(); round++) {
            Path directory = run.newDirectory("cluster");
            List<NodeLocation> places = NodeLocation.allocate(directory, run, NODES);
            try (ClusterUnderTest cluster = new ClusterUnderTest(run, StoreLayout.SMALL, places)) {
                CloneScenario scenario = new CloneScenario(run, cluster);
                scenario.start(directory.resolve("cluster.keys"));
                scenario.fill();
                scenario.replaceAllUnderLoad();
                scenario.check();
            }
            DirectoryTreeUtils.delete(directory);
        }
    }

    private void start(Path keys) throws IOException, InterruptedException {
        cluster.nodes().getFirst().tool("cluster", "keys", keys.toString());
        for (ClusterNode node : cluster.nodes()) {
            node.set("SIERRA_CLUSTER_INSECURE", "false");
            node.set("SIERRA_CLUSTER_KEYS", keys.toString());
            node.set(RATE, "256KB");
        }
        cluster.start();
        cluster.awaitMembers();
        // Only the first processes are slow, so the first clone lasts until its donor is killed.
        cluster.nodes().forEach(node -> node.set(RATE, "auto"));
    }

    private void fill() throws IOException, InterruptedException {
        try (FailoverClient client = clientOf(cluster.nodes().getFirst())) {
            secrets.append(client);
            state.write(client);
            secrets.erase(client);
            deadlines.set(client);
        }
        cluster.awaitCaughtUp();
        run.log("the original disks are filled");
    }

    private void replaceAllUnderLoad() throws IOException, InterruptedException {
        try (OrderWorkload orders = new OrderWorkload(run, cluster, MAX_DELAY_MILLIS)) {
            orders.start(WRITERS);
            List<ClusterNode> remaining = new ArrayList<>(cluster.nodes());
            ClusterNode first = remaining.removeFirst();
            ClusterNode donor = replaceAmidKills(first);
            remaining.remove(donor);
            remaining.addLast(donor); // the other node would still be a slow donor

            cluster.nodes().forEach(node -> node.set(ERASE_DELAY, "1000"));
            for (ClusterNode node : remaining) {
                startWithEmptyDisk(node);
                awaitCloned(node);
            }
            first.terminate(); // applies the shorter delay
            cluster.start();
            cluster.stopLoad();
            orders.check();
        }
    }

    /** Returns the donor. */
    private ClusterNode replaceAmidKills(ClusterNode receiver)
            throws IOException, InterruptedException {
        startWithEmptyDisk(receiver);
        ClusterNode donor = awaitDonorOf(receiver);
        Path clone = receiver.data().resolve(CloneStagingDirectory.PATH);
        requireWithin(
                TIMEOUT_SECONDS,
                () -> segmentsIn(clone).size() >= SEGMENTS_BEFORE_KILL && secrets.areIn(clone),
                () -> "the clone has not received the erased events");
        try (FailoverClient client = clientOf(receiver);
                FailoverClient other = clientOf(donor)) {
            state.appendAndRead(client);
            secrets.requireUnreadable(client);
            secrets.requireIncomplete(client, receiver);
            secrets.requireIncomplete(other, receiver);
        }

        receiver.kill();
        long killMillis = System.currentTimeMillis();
        cluster.start();
        require(awaitDonorOf(receiver).equals(donor), "the clone has changed its donor");
        donor.kill();
        require(Files.exists(clone), "the clone has ended before the donor was killed");
        cluster.start();
        awaitCloned(receiver);

        require(
                segmentsIn(receiver.data()).stream()
                        .anyMatch(file -> file.toFile().lastModified() <= killMillis),
                "the clone has not kept the segments from before the kills");
        require(secrets.areIn(receiver.data()), "the erasure was compacted before its delay");
        try (FailoverClient client = clientOf(receiver)) {
            secrets.requireIncomplete(client, receiver);
        }
        return donor;
    }

    private void startWithEmptyDisk(ClusterNode node) throws IOException, InterruptedException {
        node.kill();
        DirectoryTreeUtils.delete(node.data());
        cluster.start();
    }

    private ClusterNode awaitDonorOf(ClusterNode receiver) throws InterruptedException {
        ServerProcess server = receiver.server();
        requireWithin(
                TIMEOUT_SECONDS,
                () -> server.logLine(CLONE_BEGINS) != null,
                () -> receiver + " has not begun a clone");
        String line = Objects.requireNonNull(server.logLine(CLONE_BEGINS));
        return cluster.nodes().stream()
                .filter(node -> line.contains(CLONE_BEGINS + node.index()))
                .findFirst()
                .orElseThrow();
    }

    private void awaitCloned(ClusterNode node) throws IOException, InterruptedException {
        requireWithin(
                TIMEOUT_SECONDS,
                () ->
                        Files.exists(node.data().resolve(CloneId.STORE_PATH))
                                && !Files.exists(node.data().resolve(CloneStagingDirectory.PATH)),
                () -> node + " has not installed a clone");
        try (FailoverClient client = clientOf(node)) {
            secrets.requireUnreadable(client);
            cluster.awaitMembers();
            cluster.awaitCaughtUp();
            secrets.requireUnreadable(client);
        }
        cluster.requireNoViolation();
        run.log("%s is a clone", node);
        run.count("clones", 1);
    }

    private static List<Path> segmentsIn(Path directory) {
        return DirectoryTreeUtils.filesIn(directory).stream()
                .filter(file -> file.endsWith("data.evts"))
                .toList();
    }

    private void check() throws IOException, InterruptedException {
        for (ClusterNode node : cluster.nodes()) {
            try (FailoverClient client = clientOf(node)) {
                state.check(client);
                deadlines.check(client);
                secrets.requireUnreadable(client);
                secrets.awaitRemoval(client, node);
            }
        }
        cluster.stopAndVerify();
    }

    private FailoverClient clientOf(ClusterNode node) {
        return new FailoverClient(
                List.of(node.address()), run.random().split(), /* timeoutMillis= */ 15_000);
    }
}
