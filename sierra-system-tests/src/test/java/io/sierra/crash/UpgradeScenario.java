package io.sierra.crash;

import io.sierra.crash.StoreUnderTest.Shape;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Upgrades from earlier releases, which take turns. Each round is the {@link RollingUpgrade} of a
 * new cluster. A release without clusters begins as a single server, which is upgraded and becomes
 * a cluster.
 */
final class UpgradeScenario {
    private static final int MIN_PAUSE_MILLIS = 300;
    private static final int MAX_PAUSE_MILLIS = 2_000;

    private UpgradeScenario() {}

    static void run(Run run) throws IOException, InterruptedException {
        List<String> commits = run.clusters().releases();
        List<Path> releases = new ArrayList<>();
        for (String commit : commits) {
            releases.add(Release.build(run.home(), commit));
            ServerProcess.archiveClasses(releases.getLast());
        }
        ServerProcess.archiveClasses(run.home());
        for (int round = 1; round <= run.rounds(); round++) {
            int turn = (round - 1) % releases.size();
            Path release = releases.get(turn);
            Path directory = run.newDirectory("cluster");
            List<ClusterPlace> places = ClusterPlace.here(directory, run);
            long begin = System.nanoTime();
            String story;
            try (ClusterUnderTest cluster = new ClusterUnderTest(run, Shape.SMALL, places)) {
                story =
                        Release.hasClusters(release)
                                ? RollingUpgrade.run(run, release, cluster)
                                : upgradeAlone(run, release, cluster);
            }
            long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - begin);
            run.say("round %d, from %s, %d s: %s", round, commits.get(turn), seconds, story);
            run.count("upgrades", 1);
            Directories.delete(directory);
        }
    }

    /** Follows the manual: the server is started again as node 0, and the others join it. */
    private static String upgradeAlone(Run run, Path release, ClusterUnderTest cluster)
            throws IOException, InterruptedException {
        ClusterNode first = cluster.nodes().getFirst();
        first.use(release);
        first.startAlone(Shape.SMALL.settings());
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

    private static void pause(Run run) throws InterruptedException {
        TimeUnit.MILLISECONDS.sleep(run.random().nextInt(MIN_PAUSE_MILLIS, MAX_PAUSE_MILLIS));
    }
}
