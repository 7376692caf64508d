package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;

import io.sierra.crash.StoreUnderTest.StoreLayout;
import io.sierra.testing.ServerProcess;
import java.io.IOException;
import java.util.concurrent.TimeUnit;

/** Scenarios that shut down or suspend a server, or start a second one on the same directory. */
final class ServerShutdownScenarios {
    private static final PipelinedWriter.Workload PROFILE =
            new PipelinedWriter.Workload(3, 0, 5, 5_000);
    private static final int STOPS = ScenarioScale.choose(2, 4);
    private static final int LOAD_MILLIS = 700;
    private static final int PAUSE_MILLIS = 3_000;

    /** Maximum recovery time; generous, because other tests may load the machine. */
    private static final long MAX_RECOVERY_MILLIS = 20_000;

    private static final int EXIT_SECONDS = 60;

    private ServerShutdownScenarios() {}

    /** Sends SIGTERM under load, and expects a clean restart. */
    static void terminate(ScenarioContext run) throws IOException, InterruptedException {
        try (StoreUnderTest store =
                new StoreUnderTest(run, run.newDirectory("stop"), StoreLayout.SMALL, PROFILE)) {
            for (int i = 0; i < STOPS; i++) {
                store.start();
                requireCleanStart(store);
                store.check(true);
                store.startLoad();
                TimeUnit.MILLISECONDS.sleep(1 + run.random().nextInt(LOAD_MILLIS));
                store.terminate();
                store.requireQuietLog();
                run.count("stops", 1);
            }
            store.start();
            requireCleanStart(store);
            store.check(true);
            store.terminate();
            store.report();
        }
    }

    private static void requireCleanStart(StoreUnderTest store) throws IOException {
        String recovery = store.info("persistence", "recovery");
        long millis = Long.parseLong(store.info("persistence", "recovery_millis"));
        require(recovery.equals("clean"), "recovery after a clean stop: %s", recovery);
        require(millis < MAX_RECOVERY_MILLIS, "recovery after a clean stop took %d ms", millis);
    }

    /** SIGSTOP and SIGCONT under load: clients wait, and then continue. */
    static void pause(ScenarioContext run) throws IOException, InterruptedException {
        try (StoreUnderTest store =
                new StoreUnderTest(run, run.newDirectory("pause"), StoreLayout.SMALL, PROFILE)) {
            store.start();
            store.startLoad();
            store.awaitProgress(30);
            store.server().signal("STOP");
            TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
            store.server().signal("CONT");
            store.awaitProgress(30);
            store.stopLoad();
            store.check(true);
            store.requireQuietLog();
            store.startLoad();
            store.awaitProgress(30);
            store.server().signal("STOP");
            store.kill(); // an operator kills a server that hangs
            store.start();
            store.check(true);
            store.terminate();
            store.report();
        }
    }

    /** Starts a second server on the same directory. It must fail without disturbing the first. */
    static void second(ScenarioContext run) throws IOException, InterruptedException {
        try (StoreUnderTest store =
                new StoreUnderTest(run, run.newDirectory("second"), StoreLayout.SMALL, PROFILE)) {
            ServerProcess first = store.start();
            store.startLoad();
            store.awaitProgress(30);
            try (ServerProcess second = store.launch()) {
                requireStartupFailure(second, "is in use by process " + first.pid());
            }
            store.use(first);
            store.awaitProgress(30);
            store.stopLoad();
            store.check(true);
            store.requireQuietLog();
            store.kill();
            store.start(); // a stale lock file must not prevent startup
            store.check(true);
            store.terminate();
            store.report();
        }
    }

    /** Fails unless the server exits at startup with a message that contains {@code reason}. */
    static void requireStartupFailure(ServerProcess server, String reason)
            throws IOException, InterruptedException {
        require(!server.awaitReady(), "the server started instead of failing with: %s", reason);
        int exitCode = server.awaitExit(EXIT_SECONDS);
        String log = String.join("\n  ", server.log());
        require(exitCode == 1, "exit code %d, not 1; it said\n  %s", exitCode, log);
        require(server.logLine(reason) != null, "it did not say '%s' but\n  %s", reason, log);
        require(
                server.logLine("\tat ") == null,
                "the error message includes a stack trace:\n  %s",
                log);
    }
}
