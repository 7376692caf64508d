package io.sierra.crash;

import io.sierra.crash.StoreUnderTest.StoreLayout;
import io.sierra.testing.ReleaseBuilder;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Upgrades from each earlier release in rotation, starting with the previous release. Each round
 * runs a {@link RollingUpgrade} on a new cluster. A release without cluster support starts as a
 * standalone server, which is upgraded and then expanded to a cluster.
 */
final class UpgradeScenario {
    private static final int MIN_PAUSE_MILLIS = 300;
    private static final int MAX_PAUSE_MILLIS = 2_000;

    private UpgradeScenario() {}

    static void run(ScenarioContext run) throws IOException, InterruptedException {
        List<String> commits = run.clusters().releases();
        ScenarioServerLauncher.createCdsArchive(run.home());
        for (int round = 1; round <= run.rounds(); round++) {
            int turn = (round - 1) % commits.size();
            Path release = ReleaseBuilder.build(run.home(), commits.get(turn));
            ScenarioServerLauncher.createCdsArchive(release);
            Path directory = run.newDirectory("cluster");
            List<NodeLocation> places = NodeLocation.allocate(directory, run);
            long begin = System.nanoTime();
            String history;
            try (ClusterUnderTest cluster = new ClusterUnderTest(run, StoreLayout.SMALL, places)) {
                history =
                        ReleaseBuilder.hasClusters(release)
                                ? RollingUpgrade.run(run, release, cluster)
                                : upgradeStandalone(run, release, cluster);
            }
            long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - begin);
            run.log("round %d, from %s, %d s: %s", round, commits.get(turn), seconds, history);
            run.count("upgrades", 1);
            DirectoryTreeUtils.delete(directory);
        }
    }

    /** Restarts a standalone server as node 0 and adds the other nodes, as the manual describes. */
    private static String upgradeStandalone(
            ScenarioContext run, Path release, ClusterUnderTest cluster)
            throws IOException, InterruptedException {
        ClusterNode first = cluster.nodes().getFirst();
        first.use(release);
        first.startStandalone(StoreLayout.SMALL.settings());
        cluster.startLoad();
        pause(run);
        first.terminate();
        first.use(run.home());
        first.launch();
        first.awaitReady();
        pause(run);
        cluster.start();
        cluster.awaitMembers();
        cluster.awaitCaughtUp();
        pause(run);
        cluster.stopLoad();
        cluster.check(false);
        cluster.stopAndVerify();
        cluster.report();
        return "it has no clusters, so a single server has become %d nodes".formatted(run.nodes());
    }

    private static void pause(ScenarioContext run) throws InterruptedException {
        TimeUnit.MILLISECONDS.sleep(run.random().nextInt(MIN_PAUSE_MILLIS, MAX_PAUSE_MILLIS));
    }
}
