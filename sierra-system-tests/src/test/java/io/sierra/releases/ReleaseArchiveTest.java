package io.sierra.releases;

import io.sierra.releases.Release.Feature;
import io.sierra.server.cli.InProcessCommand;
import io.sierra.testing.ConcurrentCloser;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Starts the current version on the stores, backups and clusters that each release has written. */
class ReleaseArchiveTest {
    @TempDir Path directory;

    static Stream<Release> withClusters() {
        return Stream.of(Release.values()).filter(release -> release.has(Feature.CLUSTERS));
    }

    static Stream<Release> withContinuousBackups() {
        return Stream.of(Release.values())
                .filter(release -> release.has(Feature.CONTINUOUS_BACKUPS));
    }

    static Stream<Release> withRestoredClusters() {
        return Stream.of(Release.values())
                .filter(release -> release.has(Feature.RESTORED_CLUSTERS));
    }

    @SystemTest
    @ParameterizedTest
    @EnumSource
    void storeContinues(Release release) throws Exception {
        Path part = unpack(release, ArchiveFiles.STANDALONE);
        check(release, part, new Deployment(part, 1));
    }

    @SystemTest
    @ParameterizedTest
    @MethodSource("withClusters")
    void stoppedClusterContinues(Release release) throws Exception {
        Path part = unpack(release, ArchiveFiles.CLUSTER);
        check(release, part, new Deployment(part, Deployment.CLUSTER_NODES));
    }

    @SystemTest
    @ParameterizedTest
    @EnumSource
    void backupRestores(Release release) throws Exception {
        Path part = unpack(release, ArchiveFiles.STANDALONE);
        check(release, part, restore(part.resolve(ArchiveFiles.BACKUP)));
    }

    @SystemTest
    @ParameterizedTest
    @MethodSource("withContinuousBackups")
    void continuousBackupRestores(Release release) throws Exception {
        Path part = unpack(release, ArchiveFiles.STANDALONE);
        check(release, part, restore(part.resolve(ArchiveFiles.CONTINUOUS_BACKUP)));
    }

    @SystemTest
    @ParameterizedTest
    @MethodSource("withClusters")
    void backupOfClusterRestores(Release release) throws Exception {
        Path part = unpack(release, ArchiveFiles.CLUSTER);
        check(release, part, restore(part.resolve(ArchiveFiles.BACKUP)));
    }

    @SystemTest
    @ParameterizedTest
    @MethodSource("withRestoredClusters")
    void restoredClusterContinues(Release release) throws Exception {
        Path part = unpack(release, ArchiveFiles.RESTORED_CLUSTER);
        Deployment deployment = new Deployment(part, Deployment.NODES_OF_TWO_CELLS);
        run(
                deployment,
                () -> {
                    RestoredClusterChecks checks = new RestoredClusterChecks(deployment);
                    checks.checkLoginAndRemoveIt();
                    checks.checkCells();
                    checks.checkHeldDeadlines();
                    checks.checkSequenceJumps();
                    checkRunning(release, directory.resolve(ArchiveFiles.STANDALONE), deployment);
                });
    }

    @SystemTest
    @ParameterizedTest
    @MethodSource("withRestoredClusters")
    void backupOfRestoredClusterRestores(Release release) throws Exception {
        Path part = unpack(release, ArchiveFiles.RESTORED_CLUSTER);
        Deployment deployment = restore(part.resolve(ArchiveFiles.BACKUP));
        run(
                deployment,
                () -> {
                    RestoredClusterChecks checks = new RestoredClusterChecks(deployment);
                    checks.checkLoginAndRemoveIt();
                    checks.checkSequenceJumps();
                    checkRunning(release, directory.resolve(ArchiveFiles.STANDALONE), deployment);
                });
    }

    private Path unpack(Release release, String part) throws IOException {
        ArchiveFiles.unpack(release.archive(), directory);
        return directory.resolve(part);
    }

    private Deployment restore(Path backup) {
        String target = backup.toString();
        Deployment restored = new Deployment(directory.resolve("restored"), 1);
        InProcessCommand.run("backup", "--verify", target);
        InProcessCommand.run("restore", target, "--dir", restored.data(0).toString());
        return restored;
    }

    private void check(Release release, Path part, Deployment deployment) throws Exception {
        run(deployment, () -> checkRunning(release, part, deployment));
    }

    private interface Checks {
        void run() throws Exception;
    }

    /** Runs the nodes during the checks, and verifies their files before and after. */
    private void run(Deployment deployment, Checks checks) throws Exception {
        verify(deployment);
        List<InProcessCommand> nodes = new ArrayList<>();
        try {
            for (int node = 0; node < deployment.nodeCount(); node++) {
                Path file = directory.resolve("node-" + node + ".toml");
                nodes.add(InProcessCommand.launch(deployment.configure(node, file, List.of())));
            }
            nodes.forEach(InProcessCommand::requireReady);
            checks.run();
        } finally {
            ConcurrentCloser.closeAll(nodes.stream(), InProcessCommand::close);
        }
        verify(deployment);
    }

    private static void checkRunning(Release release, Path part, Deployment deployment)
            throws Exception {
        Expected expected = Expected.read(part);
        for (int node = 0; node < deployment.nodeCount(); node++) {
            try (JsonConnection server = new JsonConnection(deployment.address(node))) {
                new StoreChecks(server, expected).checkEvents();
            }
        }
        // The release's clients used the first node, so the last one must have the same state.
        int node = deployment.nodeCount() - 1;
        if (release.has(Feature.USERS)) {
            StoreChecks.checkUser(deployment.address(node));
        }
        try (JsonConnection server = new JsonConnection(deployment.address(node))) {
            ConsumerChecks consumers = new ConsumerChecks(server, expected);
            Path clients = part.resolve(ArchiveFiles.CLIENTS);
            checkConsumers(release, consumers, deployment.hostAndPort(node), clients);
            StoreChecks store = new StoreChecks(server, expected);
            if (release.has(Feature.TRIMS)) {
                store.checkRetentionPolicy();
            }
            server.call("ERESTORE", "DEADLINES"); // a restored store may hold them
            store.checkDeadlines();
            store.checkAppends();
            store.checkNewFeatures();
        }
    }

    private static void checkConsumers(
            Release release, ConsumerChecks consumers, String address, Path clients)
            throws Exception {
        consumers.checkGroups();
        if (release.has(Feature.FEED)) {
            consumers.checkFeedToken();
        }
        if (release.has(Feature.STREAM_GROUPS)) {
            consumers.checkStreamGroup();
        }
        if (release.has(Feature.PROCESSORS)) {
            consumers.checkProcessors(address, clients);
        }
        if (release.has(Feature.CONNECTOR)) {
            consumers.checkConnector(address, clients);
        }
        // Only the system tier may need other programs.
        if (release.has(Feature.PYTHON_READ_MODELS) && TestScale.isFull()) {
            consumers.checkPythonReadModel(address, clients);
        }
    }

    private static void verify(Deployment deployment) {
        for (int node = 0; node < deployment.nodeCount(); node++) {
            InProcessCommand.run("verify", "--dir", deployment.data(node).toString());
        }
    }
}
