package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;

import io.sierra.crash.StoreUnderTest.StoreLayout;
import io.sierra.storage.SegmentCodec;
import io.sierra.testing.ServerProcess;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Scenarios that run the server with a low limit on open files. */
final class FileLimitScenarios {
    private static final StoreLayout SHAPE = new StoreLayout(128 << 10, 4, 16);
    private static final PipelinedWriter.Workload PROFILE =
            new PipelinedWriter.Workload(10, 0, 5, 3_000);
    private static final List<Integer> TINY_LIMITS = List.of(24, 40, 60, 90);
    private static final int SMALL_LIMIT = 256;
    private static final int CONNECTIONS = 300;
    private static final int LOAD_MILLIS = 1_500;
    private static final int WATCH_SECONDS = 4;
    private static final double MAX_IDLE_LOAD = 0.5;

    private FileLimitScenarios() {}

    static void run(ScenarioContext run) throws IOException, InterruptedException {
        for (int files : TINY_LIMITS) {
            startWith(run, files);
        }
        try (StoreUnderTest store =
                new StoreUnderTest(run, run.newDirectory("few-files"), SHAPE, PROFILE)) {
            store.setLimits("ulimit -n " + SMALL_LIMIT);
            store.start();
            store.startLoad();
            store.awaitProgress(30);
            List<ScenarioConnection> connections = openConnections(store.server().address());
            run.log("%d of %d connections got in", connections.size(), CONNECTIONS);
            store.awaitProgress(30);
            TimeUnit.MILLISECONDS.sleep(LOAD_MILLIS);
            store.stopLoad();
            requireIdle(run, store);
            for (int bucket = 0; bucket < SHAPE.buckets(); bucket++) {
                String state = store.info("persistence", "bucket_" + bucket);
                require(state.contains("state=writable"), "bucket: %s", state);
            }
            connections.forEach(ScenarioConnection::close);
            store.check(true);
            store.loadFor(LOAD_MILLIS);
            store.check(true);
            store.kill();
            store.start();
            store.check(true);
            store.terminate();
            store.report();
        }
    }

    /** Starts a server, which must either work or report that the file limit is too low. */
    private static void startWith(ScenarioContext run, int files)
            throws IOException, InterruptedException {
        try (StoreUnderTest store =
                new StoreUnderTest(run, run.newDirectory("tiny"), SHAPE, PROFILE)) {
            store.setLimits("ulimit -n " + files);
            ServerProcess server = store.launch();
            if (server.awaitReady()) {
                store.loadFor(LOAD_MILLIS);
                store.check(true);
                store.terminate();
                run.log("with %d open files it serves", files);
                return;
            }
            int exitCode = server.awaitExit(60);
            String log = String.join("\n      ", server.log());
            run.log("with %d open files it ends with %d:\n      %s", files, exitCode, log);
            require(exitCode != 0, "exit code 0 with %d open files", files);
            boolean jvmFailed = server.logLine("main class io.sierra") != null; // a JVM error
            require(
                    jvmFailed
                            || server.logLine("open files") != null
                            || server.logLine("ile descriptors") != null,
                    "with %d open files it says only\n  %s",
                    files,
                    log);
        }
    }

    /** Opens connections until the server stops accepting them. */
    private static List<ScenarioConnection> openConnections(InetSocketAddress address) {
        List<ScenarioConnection> connections = new ArrayList<>();
        for (int i = 0; i < CONNECTIONS; i++) {
            try {
                connections.add(
                        new ScenarioConnection(address, (int) TimeUnit.SECONDS.toMillis(1)));
            } catch (IOException _) {
                if (i - connections.size() > 3) {
                    return connections; // the server accepts no more
                }
            }
        }
        return connections;
    }

    /** Checks that a server which cannot accept connections does not retry in a busy loop. */
    private static void requireIdle(ScenarioContext run, StoreUnderTest store)
            throws InterruptedException {
        int attempts = run.codec() == SegmentCodec.NONE ? 1 : 10; // compression may lag behind
        double load;
        do {
            Duration before = cpuTime(store);
            TimeUnit.SECONDS.sleep(WATCH_SECONDS);
            load = cpuTime(store).minus(before).toMillis() / 1e3 / WATCH_SECONDS;
        } while (load >= MAX_IDLE_LOAD && --attempts > 0);
        run.log("idle at the connection limit: %.0f %% of a processor", 100 * load);
        require(load < MAX_IDLE_LOAD, "the idle server uses %.2f processors", load);
    }

    private static Duration cpuTime(StoreUnderTest store) {
        return ProcessHandle.of(store.server().pid())
                .flatMap(process -> process.info().totalCpuDuration())
                .orElse(Duration.ZERO);
    }
}
