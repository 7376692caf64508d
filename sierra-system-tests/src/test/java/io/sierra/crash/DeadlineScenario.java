package io.sierra.crash;

import io.sierra.crash.StoreUnderTest.StoreLayout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/**
 * Kills each node in turn while orders are placed with a deadline, and at random deletes the node's
 * derived deadline files.
 */
final class DeadlineScenario {
    private static final int WRITERS = 8;
    private static final int MAX_PAUSE_MILLIS = 3_000;

    /** Outlasts the restart of a node. */
    private static final int MAX_DELAY_MILLIS = 30_000;

    private final ScenarioContext run;
    private final ClusterUnderTest cluster;

    private DeadlineScenario(ScenarioContext run, ClusterUnderTest cluster) {
        this.run = run;
        this.cluster = cluster;
    }

    static void run(ScenarioContext run) throws IOException, InterruptedException {
        Path directory = run.newDirectory("cluster");
        List<NodeLocation> places = NodeLocation.allocate(directory, run);
        try (ClusterUnderTest cluster = new ClusterUnderTest(run, StoreLayout.SMALL, places)) {
            cluster.start();
            cluster.awaitMembers();
            try (OrderWorkload orders = new OrderWorkload(run, cluster, MAX_DELAY_MILLIS)) {
                orders.start(WRITERS);
                new DeadlineScenario(run, cluster).killNodesUnderLoad();
                orders.check();
            }
            cluster.stopAndVerify();
        }
        DirectoryTreeUtils.delete(directory);
    }

    private void killNodesUnderLoad() throws IOException, InterruptedException {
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
}
