package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;

import io.sierra.crash.StoreUnderTest.StoreLayout;
import io.sierra.storage.SegmentCodec;
import io.sierra.testing.ServerProcess;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Scenarios with a full or read-only disk. */
final class UnwritableDiskScenarios {
    private static final int DISK_MEGABYTES = 160;
    private static final int FIRST_BALLAST_MEGABYTES = ScenarioScale.choose(114, 90);
    private static final StoreLayout SHAPE = new StoreLayout(1 << 20, 2, 8);
    private static final PipelinedWriter.Workload PROFILE =
            new PipelinedWriter.Workload(60, 0, 0, 1_000_000);
    private static final int WAIT_TIMEOUT_SECONDS = 90;
    private static final String WRITE_FAILED = "WRITEERR outcome unknown";
    private static final String NO_DISK_SPACE = "DBOPFAILED database operation failed: bucket";
    private static final String DISK_FULL = "DBOPFAILED database operation failed: disk full";

    private UnwritableDiskScenarios() {}

    static void fullTmpfs(ScenarioContext run) throws IOException, InterruptedException {
        try (MountedFileSystem disk =
                MountedFileSystem.tmpfs(run.directory().resolve("disk"), DISK_MEGABYTES)) {
            full(run, disk.point());
        }
    }

    static void fullExt4(ScenarioContext run) throws IOException, InterruptedException {
        try (MountedFileSystem disk =
                MountedFileSystem.ext4(run.directory().resolve("disk"), DISK_MEGABYTES)) {
            full(run, disk.point());
        }
    }

    private static void full(ScenarioContext run, Path disk)
            throws IOException, InterruptedException {
        Path ballast = disk.resolve("ballast");
        Path rest = disk.resolve("rest");
        fill(ballast, FIRST_BALLAST_MEGABYTES);
        try (StoreUnderTest store = new StoreUnderTest(run, disk.resolve("data"), SHAPE, PROFILE)) {
            store.start();
            run.log("the store fills the disk");
            store.startLoad();
            if (run.codec() != SegmentCodec.NONE) {
                store.awaitRejection(WAIT_TIMEOUT_SECONDS, DISK_FULL);
                fill(disk.resolve("margin"), 8); // more than a running compression can free
                store.clearRejections();
            }
            requireDiskFull(store);

            run.log("another file takes the remaining space, restart on the full disk");
            fill(rest, Integer.MAX_VALUE);
            store.kill();
            store.start();
            store.check(true);
            store.startLoad();
            requireDiskFull(store);

            run.log("space is freed: appends resume automatically");
            store.startLoad();
            Files.delete(ballast);
            Files.delete(rest);
            store.awaitProgress(WAIT_TIMEOUT_SECONDS);
            store.stopLoad();
            requireWritable(store);
            store.check(false);

            run.log("another file fills the disk during appends");
            store.startLoad();
            store.awaitProgress(WAIT_TIMEOUT_SECONDS);
            fill(rest, Integer.MAX_VALUE);
            requireDiskFull(store);
            store.startLoad();
            Files.delete(rest);
            store.awaitProgress(WAIT_TIMEOUT_SECONDS);
            store.stopLoad();
            store.check(true);
            requireWritable(store);

            run.log("stop and start on the full disk");
            fill(rest, Integer.MAX_VALUE);
            store.terminate();
            store.start();
            store.check(true);
            store.terminate();
            store.report();
        }
    }

    /** Waits until an append is rejected because the disk is full, then stops the load. */
    private static void requireDiskFull(StoreUnderTest store)
            throws IOException, InterruptedException {
        store.awaitRejection(WAIT_TIMEOUT_SECONDS, DISK_FULL);
        store.stopLoad();
        store.check(false);
        require(
                store.server().logLine("appends are rejected") != null,
                "the log does not say that the disk is full");
        require(
                store.info("persistence", "aof_last_write_status").equals("err"),
                "INFO reports no write error");
        String buckets =
                store.info("persistence", "bucket_0") + " " + store.info("persistence", "bucket_1");
        require(
                buckets.contains("state=read-only") && buckets.contains("reason=disk full"),
                "INFO does not say that the disk is full: %s",
                buckets);
        require(!buckets.contains("state=failed"), "a bucket has failed: %s", buckets);
    }

    private static void requireWritable(StoreUnderTest store) throws IOException {
        String status = store.info("persistence", "aof_last_write_status");
        require(status.equals("ok"), "INFO reports %s although there is disk space", status);
        require(
                store.server().logLine("disk space is available again") != null,
                "the log does not say that appends resume");
    }

    /** Writes a file of the given size, or stops when the disk is completely full. */
    static void fill(Path file, int megabytes) throws IOException {
        byte[] block = new byte[1 << 20];
        try (FileOutputStream out = new FileOutputStream(file.toFile())) {
            try {
                for (int i = 0; i < megabytes; i++) {
                    out.write(block);
                }
                return;
            } catch (IOException _) {
                block = new byte[1];
            }
            while (true) {
                out.write(block);
            }
        } catch (IOException _) {
            // The disk is full, as intended.
        }
    }

    /** Makes the file system read-only under load, as ext4 does after a disk error. */
    static void readOnly(ScenarioContext run) throws IOException, InterruptedException {
        try (MountedFileSystem disk =
                        MountedFileSystem.ext4(run.directory().resolve("disk"), DISK_MEGABYTES);
                StoreUnderTest store =
                        new StoreUnderTest(run, disk.point().resolve("data"), SHAPE, PROFILE)) {
            store.start();
            store.startLoad();
            store.awaitProgress(WAIT_TIMEOUT_SECONDS);
            disk.remount("abort"); // a plain "ro" fails while files are open for writing
            store.awaitRejection(WAIT_TIMEOUT_SECONDS, WRITE_FAILED, NO_DISK_SPACE);
            store.stopLoad();
            run.log("refused: %s", store.rejections());
            store.checkReads();
            require(
                    store.info("persistence", "aof_last_write_status").equals("err"),
                    "INFO reports no write error");
            int exitCode = store.server().terminate();
            run.log("exit code on the read-only disk: %d", exitCode);

            disk.unmount();
            disk.mount();
            disk.remount("ro");
            try (ServerProcess rejected = store.launch()) {
                ServerShutdownScenarios.requireStartupFailure(rejected, "ead-only file system");
                run.log("start: %s", rejected.log().getLast());
            }
            disk.remount("rw");
            store.start();
            store.check(true);
            store.loadFor(500);
            store.check(true);
            store.terminate();
            store.report();
        }
    }
}
