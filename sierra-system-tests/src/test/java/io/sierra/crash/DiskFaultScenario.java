package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;
import static io.sierra.crash.InvariantViolation.requireWithin;

import io.sierra.crash.StoreUnderTest.StoreLayout;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/**
 * Injects an I/O error when a batch is written or synced. An LD_PRELOAD library makes the system
 * calls of one bucket fail.
 */
final class DiskFaultScenario {
    private static final StoreLayout SHAPE = StoreLayout.SMALL;
    private static final PipelinedWriter.Workload PROFILE =
            new PipelinedWriter.Workload(3, 0, 5, 100_000);
    private static final int FAILING_BUCKET = 0;
    private static final String WRITE_FAILED =
            "WRITEERR outcome unknown, bucket 0 rejects writes until the server restarts";
    private static final String NO_DISK_SPACE =
            "DBOPFAILED database operation failed: bucket 0 gets no room on the disk";
    private static final int EIO = 5;
    private static final int WAIT_TIMEOUT_SECONDS = 60;
    private static final int AFTERWARDS_MILLIS = 700;

    private DiskFaultScenario() {}

    static void failedSync(ScenarioContext run) throws IOException, InterruptedException {
        run(run, "fdatasync");
    }

    static void failedWrite(ScenarioContext run) throws IOException, InterruptedException {
        run(run, "pwrite");
    }

    private static void run(ScenarioContext run, String call)
            throws IOException, InterruptedException {
        Path library = build(run.directory());
        Path control = run.directory().resolve("disk-faults");
        try (StoreUnderTest store =
                new StoreUnderTest(run, run.newDirectory("fault"), SHAPE, PROFILE)) {
            store.closeSubscribers();
            store.set("LD_PRELOAD", library.toString());
            store.set("DISK_FAULTS", control.toString());
            store.start();
            store.loadFor(AFTERWARDS_MILLIS);
            store.check(false);

            store.startLoad();
            String fault = call + " buckets/00000/segments " + EIO + "\n";
            while (!injectUntilRejected(store, control, fault)) {
                run.log("%s failed during preallocation, appends continue", call);
            }
            run.log("refused: %s", store.rejections());
            // A writer may not have read an acknowledgment from before the failure yet.
            int sentEarlier = store.ledger().attempts().size();
            store.awaitProgress(WAIT_TIMEOUT_SECONDS); // progress in the other bucket
            TimeUnit.MILLISECONDS.sleep(AFTERWARDS_MILLIS);
            store.stopLoad();
            require(
                    storedInFailedBucket(store, sentEarlier) == 0,
                    "bucket 0 acknowledged appends after its %s had failed",
                    call);
            requireFailureIsReported(store);
            store.checkReads();

            store.kill();
            store.start();
            store.check(true);
            store.loadFor(AFTERWARDS_MILLIS);
            store.check(true);
            store.terminate();
            store.report();
        }
    }

    /**
     * Injects the I/O error until an append is rejected.
     *
     * @return true if the error hit a batch; false if it hit the preallocation of a segment, which
     *     affects no acknowledged append, and appends have resumed
     */
    private static boolean injectUntilRejected(StoreUnderTest store, Path control, String fault)
            throws IOException, InterruptedException {
        store.clearRejections();
        Files.writeString(control, fault);
        try {
            store.awaitRejection(WAIT_TIMEOUT_SECONDS, WRITE_FAILED, NO_DISK_SPACE);
        } finally {
            Files.delete(control);
        }
        int sentEarlier = store.ledger().attempts().size();
        requireWithin(
                WAIT_TIMEOUT_SECONDS,
                () ->
                        store.wasRejected(WRITE_FAILED)
                                || storedInFailedBucket(store, sentEarlier) > 0,
                () -> "appends to bucket 0 did not resume after " + store.rejections());
        return store.wasRejected(WRITE_FAILED);
    }

    private static void requireFailureIsReported(StoreUnderTest store) throws IOException {
        String failed = store.info("persistence", "bucket_0");
        require(
                failed.contains("state=failed") && failed.contains("reason="),
                "INFO of the bucket is %s",
                failed);
        require(
                store.info("persistence", "bucket_1").contains("state=writable"),
                "the other bucket does not serve");
        require(
                store.info("persistence", "aof_last_write_status").equals("err"),
                "INFO reports no write error");
        require(
                store.server().logLine("bucket 0 rejects writes until the server is restarted")
                        != null,
                "the log does not say that the bucket has failed");
    }

    private static long storedInFailedBucket(StoreUnderTest store, int skippedAttempts) {
        return store.ledger().attempts().stream()
                .skip(skippedAttempts)
                .filter(attempt -> !attempt.positions().isEmpty())
                .filter(attempt ->
                        attempt.positions().getFirst().partitionId() % SHAPE.buckets()
                                == FAILING_BUCKET)
                .count();
    }

    private static Path build(Path directory) throws IOException, InterruptedException {
        Path source = directory.resolve("disk-faults.c");
        Path library = directory.resolve("libdiskfaults.so");
        try (InputStream in =
                Objects.requireNonNull(
                        DiskFaultScenario.class.getResourceAsStream("disk-faults.c"))) {
            Files.copy(in, source);
        }
        ShellCommandRunner.run(
                "gcc", "-O2", "-shared", "-fPIC", "-o", library + "", source + "", "-ldl");
        return library;
    }
}
