package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.requireWithin;

import io.sierra.cluster.status.ClusterStatus;
import io.sierra.crash.StoreUnderTest.StoreLayout;
import io.sierra.testing.ReleaseBuilder;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Loses three of five disks, and recovers the partitions from one node of the previous release and
 * one node of the current version. The two nodes take turns in coordinating the recovery.
 */
final class MixedRecoveryScenario {
    private static final int NODES = 5;
    private static final int SURVIVORS = 2;
    private static final int WAIT_TIMEOUT_SECONDS = 60;

    /** Slows the clients to leave CPU time for the nodes. */
    private static final int SLOWNESS = 50;

    private MixedRecoveryScenario() {}

    static void run(ScenarioContext run) throws IOException, InterruptedException {
        Path release = ReleaseBuilder.build(run.home(), ReleaseBuilder.PREVIOUS);
        ScenarioServerLauncher.createCdsArchive(release);
        for (int round = 0; round < run.rounds(); round++) {
            Path directory = run.newDirectory("cluster");
            List<NodeLocation> places = NodeLocation.allocate(directory, run, NODES);
            try (ClusterUnderTest cluster = new ClusterUnderTest(run, StoreLayout.SMALL, places)) {
                for (ClusterNode node : cluster.nodes()) {
                    node.use(
                            node.index() % 2 == 0 ? release : run.home(),
                            RollingUpgrade.QUICK_START);
                }
                fill(cluster);
                recover(cluster, cluster.nodes().get(round % SURVIVORS));
                cluster.start();
                cluster.awaitMembers();
                cluster.check(/* thoroughly= */ false);
                cluster.stopAndVerify();
            }
            run.count("recoveries", 1);
            DirectoryTreeUtils.delete(directory);
        }
    }

    private static void fill(ClusterUnderTest cluster) throws IOException, InterruptedException {
        cluster.start();
        cluster.awaitMembers();
        cluster.startLoad(SLOWNESS);
        cluster.awaitAppends();
        cluster.stopLoad();
        cluster.awaitEqualLogs();
    }

    private static void recover(ClusterUnderTest cluster, ClusterNode coordinator)
            throws IOException, InterruptedException {
        for (ClusterNode lost : cluster.nodes().subList(SURVIVORS, NODES)) {
            lost.kill();
            DirectoryTreeUtils.delete(lost.data());
        }
        for (ClusterNode survivor : cluster.nodes().subList(0, SURVIVORS)) {
            requireWithin(
                    WAIT_TIMEOUT_SECONDS,
                    () -> hasNoticedTheLoss(cluster, survivor),
                    () -> survivor + " has not noticed the loss");
        }
        coordinator.tool(
                "cluster",
                "recover-partitions",
                "--lost=2,3,4",
                "--yes",
                "--address=" + NodeLocation.text(coordinator.address()));
    }

    private static boolean hasNoticedTheLoss(ClusterUnderTest cluster, ClusterNode node) {
        ClusterStatus status = cluster.status(node);
        return status != null
                && status.nodes().stream().filter(ClusterStatus.Member::isUp).count() == SURVIVORS
                && status.partitions().stream().allMatch(partition -> partition.leader() < 0);
    }
}
