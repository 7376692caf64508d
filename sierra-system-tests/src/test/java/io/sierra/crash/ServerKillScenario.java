package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;

import io.sierra.crash.StoreUnderTest.StoreLayout;
import java.io.IOException;
import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;

/**
 * Sends SIGKILL at random moments: under load, during recovery and during the first startup. With
 * small segments, many kills hit rollovers, index writes and merges; with large segments, they hit
 * spare files. Half of the kills come right after a file is created or renamed.
 */
final class ServerKillScenario {
    private static final int ROUNDS_PER_STORE = 12;
    private static final int MAX_LOAD_MILLIS = 1_500;
    private static final int MAX_START_MILLIS = 1_500;
    private static final int MAX_FILE_CHANGES = 12;
    private static final int MAX_ERASE_DELAY_MILLIS = 2_000;

    private final ScenarioContext run;
    private final SplittableRandom random;

    private ServerKillScenario(ScenarioContext run) {
        this.run = run;
        this.random = run.random();
    }

    static void run(ScenarioContext run) throws IOException, InterruptedException {
        ServerKillScenario scenario = new ServerKillScenario(run);
        for (int left = run.rounds(); left > 0; left -= ROUNDS_PER_STORE) {
            scenario.runStore(Math.min(left, ROUNDS_PER_STORE));
        }
    }

    private void runStore(int rounds) throws IOException, InterruptedException {
        boolean spares = random.nextInt(4) == 0;
        int segmentBytes = spares ? 12 << 20 : 128 << 10 << random.nextInt(4);
        StoreLayout shape =
                new StoreLayout(segmentBytes, 1 << random.nextInt(3), 8 << random.nextInt(3));
        PipelinedWriter.Workload profile =
                new PipelinedWriter.Workload(
                        spares ? 90 : 3, 2 * segmentBytes, 20, spares ? 900 : 1_500);
        Path data = run.newDirectory("kill");
        try (StoreUnderTest store = new StoreUnderTest(run, data, shape, profile)) {
            run.log("new store: %s", shape);
            if (random.nextInt(4) > 0) {
                store.erase(random.nextInt(MAX_ERASE_DELAY_MILLIS));
            }
            killDuringStart(store, 2);
            for (int round = 1; round <= rounds; round++) {
                store.start();
                store.check(false);
                store.requireQuietLog();
                String moment = killUnderLoad(store);
                killDuringStart(store, 3);
                run.log(
                        "round %d: killed %s, %d attempts so far",
                        round, moment, store.ledger().attempts().size());
            }
            store.start();
            store.check(true);
            store.requireQuietLog();
            store.terminate();
            store.start();
            require(
                    store.info("persistence", "recovery").equals("clean"),
                    "after a clean stop recovery is not clean: %s",
                    store.info("persistence", "recovery"));
            store.check(true);
            store.requireErased();
            store.report();
        }
        DirectoryTreeUtils.delete(data);
    }

    /** Kills the server during startup, zero or more times. */
    private void killDuringStart(StoreUnderTest store, int oneIn)
            throws IOException, InterruptedException {
        while (random.nextInt(oneIn) == 0) {
            store.launch();
            TimeUnit.MILLISECONDS.sleep(random.nextInt(MAX_START_MILLIS));
            store.kill();
            run.count("kills during start", 1);
        }
    }

    private String killUnderLoad(StoreUnderTest store) throws IOException, InterruptedException {
        int millis = random.nextInt(MAX_LOAD_MILLIS);
        if (random.nextBoolean()) {
            store.startLoad();
            TimeUnit.MILLISECONDS.sleep(millis);
            store.kill();
            return "after " + millis + " ms";
        }
        int changes = 1 + random.nextInt(MAX_FILE_CHANGES);
        try (FileChangeWatcher files = new FileChangeWatcher(store.data())) {
            store.startLoad();
            String last = files.await(changes, MAX_LOAD_MILLIS);
            store.kill();
            return "at " + last;
        }
    }
}
