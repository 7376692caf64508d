package io.sierra.crash;

import io.sierra.crash.StoreUnderTest.Shape;
import java.io.IOException;
import java.util.concurrent.TimeUnit;

/** A server that is stopped, paused, or started twice. */
final class StopScenarios {
    private static final Writer.Profile PROFILE = new Writer.Profile(3, 0, 5, 5_000);
    private static final int STOPS = 4;
    private static final int LOAD_MILLIS = 700;
    private static final int PAUSE_MILLIS = 3_000;

    /** Generous limit, as other tests may keep the machine busy; benchmarks measure this. */
    private static final long MAX_RECOVERY_MILLIS = 20_000;

    private static final int EXIT_SECONDS = 60;

    private StopScenarios() {}

    /** SIGTERM under load. */
    static void terminate(Run run) throws IOException, InterruptedException {
        try (StoreUnderTest store =
                new StoreUnderTest(run, run.newDirectory("stop"), Shape.SMALL, PROFILE)) {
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
        Violation.unless(recovery.equals("clean"), "recovery after a clean stop: %s", recovery);
        Violation.unless(
                millis < MAX_RECOVERY_MILLIS, "recovery after a clean stop took %d ms", millis);
    }

    /** SIGSTOP and SIGCONT under load: clients wait, and then continue. */
    static void pause(Run run) throws IOException, InterruptedException {
        try (StoreUnderTest store =
                new StoreUnderTest(run, run.newDirectory("pause"), Shape.SMALL, PROFILE)) {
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

    /** A second server on the same directory: it is refused, and the first one continues. */
    static void second(Run run) throws IOException, InterruptedException {
        try (StoreUnderTest store =
                new StoreUnderTest(run, run.newDirectory("second"), Shape.SMALL, PROFILE)) {
            ServerProcess first = store.start();
            store.startLoad();
            store.awaitProgress(30);
            try (ServerProcess second = store.launch()) {
                requireRefusal(second, "is in use by process " + first.pid());
            }
            store.use(first);
            store.awaitProgress(30);
            store.stopLoad();
            store.check(true);
            store.requireQuietLog();
            store.kill();
            store.start(); // remains of the first one must not prevent this start
            store.check(true);
            store.terminate();
            store.report();
        }
    }

    /** Requires that a server does not start, and gives this reason. */
    static void requireRefusal(ServerProcess server, String reason)
            throws IOException, InterruptedException {
        Violation.unless(!server.awaitReady(), "it started, though: %s", reason);
        int exitCode = server.awaitExit(EXIT_SECONDS);
        String log = String.join("\n  ", server.log());
        Violation.unless(exitCode == 1, "exit code %d, not 1; it said\n  %s", exitCode, log);
        Violation.unless(
                server.logLine(reason) != null, "it did not say '%s' but\n  %s", reason, log);
        Violation.unless(
                server.logLine("\tat ") == null, "a stack trace is no message:\n  %s", log);
    }
}
