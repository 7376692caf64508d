package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;
import static io.sierra.crash.InvariantViolation.requireWithin;

import io.sierra.cluster.status.ClusterStatus;
import io.sierra.crash.StoreUnderTest.StoreLayout;
import io.sierra.testing.ReleaseBuilder;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Attempts a rolling upgrade of three nodes from release 0.10.0, which has no protocol in common
 * with the current version. Both sides must report the upgrade step, the majority must keep
 * serving, and no event may be lost.
 */
final class SkippedReleaseScenario {
    private static final String RELEASE_0_10_0 = "1c20d61ed";
    private static final String STEP = "Upgrade that node to 0.11.0 first, or stop all nodes";
    private static final String OLD_STEP =
            "Upgrade the older node to an intermediate release first";
    private static final int NODES = 3;
    private static final int WAIT_TIMEOUT_SECONDS = 60;

    /** Slows the clients to leave CPU time for node startups. */
    private static final int SLOWNESS = 50;

    private SkippedReleaseScenario() {}

    static void run(ScenarioContext run) throws IOException, InterruptedException {
        Path release = ReleaseBuilder.build(run.home(), RELEASE_0_10_0);
        ScenarioServerLauncher.createCdsArchive(release);
        List<NodeLocation> places = NodeLocation.allocate(run.newDirectory("cluster"), run, NODES);
        try (ClusterUnderTest cluster = new ClusterUnderTest(run, StoreLayout.SMALL, places)) {
            cluster.nodes().forEach(node -> node.use(release, RollingUpgrade.QUICK_START));
            cluster.start();
            cluster.awaitMembers();
            cluster.startLoad(SLOWNESS);

            ClusterNode last = cluster.nodes().getLast();
            for (ClusterNode node : cluster.nodes().subList(0, NODES - 1)) {
                upgrade(run, node);
                requireRejection(cluster, node, last);
                cluster.awaitAppends();
            }
            upgrade(run, last);

            cluster.awaitMembers();
            cluster.awaitAppends();
            cluster.stopLoad();
            cluster.check(/* thoroughly= */ false);
            cluster.stopAndVerify();
            cluster.report();
        }
    }

    private static void upgrade(ScenarioContext run, ClusterNode node)
            throws IOException, InterruptedException {
        require(node.isUp(), "%s has exited unexpectedly", node);
        node.terminate();
        node.use(run.home(), RollingUpgrade.QUICK_START);
        node.launch();
        node.awaitReady();
    }

    private static void requireRejection(
            ClusterUnderTest cluster, ClusterNode upgraded, ClusterNode old)
            throws IOException, InterruptedException {
        requireWithin(
                WAIT_TIMEOUT_SECONDS,
                () -> {
                    ClusterStatus status = cluster.status(upgraded);
                    return status != null
                            && status.nodes().get(old.index()).rejection().contains(STEP);
                },
                () -> "the status of " + upgraded + " lacks the upgrade step");
        upgraded.server().awaitLine(STEP);
        old.server().awaitLine(OLD_STEP);
    }
}
