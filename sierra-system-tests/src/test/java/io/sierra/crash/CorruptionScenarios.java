package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;

import io.sierra.client.resp.RespValue;
import io.sierra.crash.StoreUnderTest.StoreLayout;
import io.sierra.storage.SegmentCodec;
import io.sierra.testing.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;

/** Scenarios that corrupt or truncate a store's files while the server is stopped. */
final class CorruptionScenarios {
    private static final StoreLayout SHAPE = new StoreLayout(128 << 10, 2, 8);
    private static final PipelinedWriter.Workload PROFILE =
            new PipelinedWriter.Workload(5, 0, 2, 5_000);
    private static final int SEGMENTS = 5;

    private final ScenarioContext run;
    private final StoreUnderTest store;
    private final Path intact;

    private CorruptionScenarios(ScenarioContext run, StoreUnderTest store) {
        this.run = run;
        this.store = store;
        this.intact = store.data();
    }

    private interface Corruption {
        void applyTo(BucketDirectory files) throws IOException;
    }

    static void run(ScenarioContext run) throws IOException, InterruptedException {
        try (StoreUnderTest store =
                new StoreUnderTest(run, run.newDirectory("damage"), SHAPE, PROFILE)) {
            store.closeSubscribers();
            store.start();
            while (new BucketDirectory(store.data(), 0, run.random()).segments().size()
                    < SEGMENTS) {
                store.loadFor(500);
            }
            store.check(true);
            if (run.codec() != SegmentCodec.NONE) {
                awaitCompressed(new BucketDirectory(store.data(), 0, run.random()).sealedSegment());
            }
            store.terminate();
            run.countCompressed(store.data());
            CorruptionScenarios scenarios = new CorruptionScenarios(run, store);
            scenarios.indexes();
            scenarios.openSegments();
            scenarios.sealedSegments();
            scenarios.smallFiles();
            store.report();
        }
    }

    private static void awaitCompressed(Path segment) throws InterruptedException {
        InvariantViolation.requireWithin(
                60,
                () -> BucketDirectory.isCompressed(segment),
                () -> segment + " is not compressed");
    }

    private void indexes() throws IOException, InterruptedException {
        expectNoLoss("an index file with a flipped bit", files -> files.flipBit(files.anyIndex()));
        expectNoLoss("a truncated index file", files -> files.truncate(files.anyIndex()));
        expectNoLoss("no index files", BucketDirectory::deleteIndexes);
        expectNoLoss(
                "index files with a flipped bit each",
                files -> {
                    for (Path index : files.indexes()) {
                        files.flipBit(index);
                    }
                });
    }

    private void openSegments() throws IOException, InterruptedException {
        expectOffline(
                "a flipped bit in the open segment", files -> files.flipBit(files.openSegment()));
        expectOffline(
                "a flipped bit in the open segment's header",
                files -> files.flipBitAt(files.openSegment(), 3));
        expectOffline(
                "a block of zeros in the open segment",
                files -> files.overwriteSome(files.openSegment()));
        expectOffline("a truncated open segment", files -> files.truncate(files.openSegment()));
        expectTornTail(
                "garbage after the end of the open segment",
                files -> files.writePastEnd(files.openSegment()));
        expectNoLoss(
                "an open segment without preallocated space",
                files ->
                        files.truncateTo(
                                files.openSegment(),
                                BucketDirectory.framesEnd(files.openSegment())));
    }

    private void sealedSegments() throws IOException, InterruptedException {
        expectReadErrors(
                "a flipped bit in a sealed segment", files -> files.flipBit(files.sealedSegment()));
        expectReadErrors(
                "a truncated sealed segment", files -> files.truncate(files.sealedSegment()));
        expectOffline("a missing sealed segment", files -> Files.delete(files.sealedSegment()));
        expectOffline(
                "a missing sealed segment, and no index",
                files -> {
                    Files.delete(files.sealedSegment());
                    files.deleteIndexes();
                });
        expectOffline(
                "a flipped bit in a sealed segment, and no index",
                files -> {
                    files.flipBit(files.sealedSegment());
                    files.deleteIndexes();
                });
        expectOffline(
                "a truncated sealed segment, and no index",
                files -> {
                    files.truncate(files.sealedSegment());
                    files.deleteIndexes();
                });
    }

    private void smallFiles() throws IOException, InterruptedException {
        expectStartupFailure(
                "a truncated meta.json",
                "meta.json is corrupt",
                files -> files.truncate(files.file("meta.json")));
        expectStartupFailure(
                "an empty meta.json",
                "meta.json is corrupt",
                files -> files.truncateTo(files.file("meta.json"), 0));
        expectStartupFailure(
                "no meta.json",
                "meta.json is missing",
                files -> Files.delete(files.file("meta.json")));
        expectNoLoss(
                "an unfinished meta.json beside the right one",
                files -> Files.writeString(files.file("meta.json.tmp"), "{\"format"));
        expectNoLoss(
                "a spare file with random bytes",
                files ->
                        Files.write(
                                files.file("buckets/00000/spare.evts"), files.garbage(100_000)));
        expectNoLoss(
                "a LOCK with random bytes",
                files -> Files.write(files.file("LOCK"), files.garbage(50)));
        expectOffline(
                "a damage.json with random bytes",
                files -> Files.write(files.file("buckets/00000/damage.json"), files.garbage(50)));
        expectOffline(
                "an empty damage.json",
                files -> Files.write(files.file("buckets/00000/damage.json"), new byte[0]));
    }

    private void expectNoLoss(String description, Corruption corruption)
            throws IOException, InterruptedException {
        startWith(description, corruption);
        store.check(true);
        requireRecovery("clean");
        end(description);
    }

    /** Expects that only an unacknowledged tail is truncated, and that this is reported. */
    private void expectTornTail(String description, Corruption corruption)
            throws IOException, InterruptedException {
        startWith(description, corruption);
        store.check(true);
        requireRecovery("truncated an incomplete write at offset");
        require(store.server().logLine("truncated an incomplete write") != null, "not logged");
        end(description);
    }

    /** Expects only the corrupt bucket's partitions to be offline, also after a restart. */
    private void expectOffline(String description, Corruption corruption)
            throws IOException, InterruptedException {
        startWith(description, corruption);
        Set<Integer> failed = requireFailedPartitions(description);
        store.check(true, failed);
        boolean isLogged =
                store.server().logLine("corrupt") != null
                        || store.server().logLine("are offline") != null;
        require(isLogged, "%s is not logged", description);
        store.kill();
        store.start();
        Set<Integer> again = requireFailedPartitions(description);
        require(again.equals(failed), "%s: %s, then %s", description, failed, again);
        store.check(true, failed);
        requireRejectedAppend(failed);
        end(description);
    }

    private Set<Integer> requireFailedPartitions(String description) throws IOException {
        Set<Integer> failed = store.offlinePartitions(SHAPE.partitions());
        require(!failed.isEmpty(), "%s: no partition is offline", description);
        for (int partition : failed) {
            require(
                    partition % SHAPE.buckets() == 0,
                    "%s took partition %d of another bucket offline",
                    description,
                    partition);
        }
        return failed;
    }

    private void requireRejectedAppend(Set<Integer> failed) throws IOException {
        try (ScenarioConnection server = new ScenarioConnection(store.server().address())) {
            for (int i = 0; i < SHAPE.partitions() * 8; i++) {
                java.util.UUID key = new java.util.UUID(i, (long) i << 46);
                RespValue reply =
                        server.call("EAPPEND", "after-damage-" + i, "E", "PARTITION_KEY", key);
                boolean rejected = reply instanceof RespValue.Failed;
                require(
                        rejected == failed.contains(i % SHAPE.partitions()),
                        "an append to partition %d is answered with %s",
                        i % SHAPE.partitions(),
                        reply);
            }
        }
    }

    /** Expects read errors for corrupt events, and correct data for all other events. */
    private void expectReadErrors(String description, Corruption corruption)
            throws IOException, InterruptedException {
        startWith(description, corruption);
        String summary = CorruptReadChecker.check(store, SHAPE.partitions(), SHAPE.buckets());
        run.log("%s: %s", description, summary);
        end(description);
    }

    /** Expects startup to fail with a message that contains {@code reason}. */
    private void expectStartupFailure(String description, String reason, Corruption corruption)
            throws IOException, InterruptedException {
        corruptCopy(corruption);
        try (ServerProcess server = store.launch()) {
            ServerShutdownScenarios.requireStartupFailure(server, reason);
        }
        end(description);
    }

    private void startWith(String description, Corruption corruption)
            throws IOException, InterruptedException {
        corruptCopy(corruption);
        ServerProcess server = store.launch();
        require(
                server.awaitReady(),
                "%s: the server does not start:\n  %s",
                description,
                String.join("\n  ", server.log()));
    }

    private void corruptCopy(Corruption corruption) throws IOException {
        Path copy = run.newDirectory("copy");
        for (Path path : DirectoryTreeUtils.list(intact)) {
            Path target = copy.resolve(intact.relativize(path).toString());
            if (!Files.isDirectory(target)) {
                Files.copy(path, target);
            }
        }
        corruption.applyTo(new BucketDirectory(copy, 0, run.random()));
        store.moveTo(copy);
    }

    private void requireRecovery(String expected) throws IOException {
        String recovery = store.info("persistence", "recovery");
        require(recovery.contains(expected), "INFO says recovery is '%s'", recovery);
    }

    private void end(String description) throws IOException, InterruptedException {
        if (store.server().isAlive()) {
            int exitCode = store.server().terminate();
            require(exitCode == 0, "%s: exit code %d", description, exitCode);
        }
        run.count("corruptions", 1);
        run.log("passed: %s", description);
        DirectoryTreeUtils.delete(store.data());
    }
}
