package io.sierra.crash;

import io.sierra.crash.StoreUnderTest.StoreLayout;
import io.sierra.testing.ReleaseBuilder;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs a {@link RollingUpgrade} from the previous release, on a new cluster in each round. */
final class UpgradeScenario {

    private UpgradeScenario() {}

    static void run(ScenarioContext run) throws IOException, InterruptedException {
        Path release = ReleaseBuilder.build(run.home(), ReleaseBuilder.PREVIOUS);
        ScenarioServerLauncher.createCdsArchive(release);
        ScenarioServerLauncher.createCdsArchive(run.home());
        for (int round = 1; round <= run.rounds(); round++) {
            Path directory = run.newDirectory("cluster");
            List<NodeLocation> places = NodeLocation.allocate(directory, run);
            long begin = System.nanoTime();
            String history;
            try (ClusterUnderTest cluster = new ClusterUnderTest(run, StoreLayout.SMALL, places)) {
                history = RollingUpgrade.run(run, release, cluster);
            }
            long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - begin);
            run.log("round %d, %d s: %s", round, seconds, history);
            run.count("upgrades", 1);
            DirectoryTreeUtils.delete(directory);
        }
    }
}
