package io.sierra.releases;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.sierra.releases.Release.Feature;
import io.sierra.testing.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Writes the archive of the release that {@code -Dsierra.release} names, such as {@code V0_11_0}.
 * It runs only if {@code -Dtest} selects it.
 *
 * <p>The release runs twice. In the first run, all background work finishes and the consumers read
 * all orders. The second run adds unread orders and work that stays pending, and makes the backups.
 */
class ReleaseArchiveWriter {
    private static final String PASSWORD = "default-secret";

    private final Release release = Release.valueOf(System.getProperty("sierra.release"));
    private final List<ServerProcess> nodes = new ArrayList<>();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path scratch;

    @Test
    void writeArchive() throws Exception {
        ReleaseBinaries binaries = new ReleaseBinaries(release, scratch);
        Path content = scratch.resolve("archive");
        write(binaries, content.resolve(ArchiveFiles.STANDALONE), 1);
        if (release.has(Feature.CLUSTERS)) {
            write(binaries, content.resolve(ArchiveFiles.CLUSTER), Deployment.CLUSTER_NODES);
        }
        if (release.has(Feature.RESTORED_CLUSTERS)) {
            writeRestoredCluster(binaries, content);
        }
        ArchiveFiles.pack(content, release.archive());
    }

    @AfterEach
    void killNodes() {
        nodes.forEach(ServerProcess::close);
    }

    private void write(ReleaseBinaries binaries, Path directory, int nodeCount) throws Exception {
        Path clients = Files.createDirectories(directory.resolve(ArchiveFiles.CLIENTS));
        Deployment deployment = new Deployment(directory, nodeCount);
        ConsumerWorkload consumers = new ConsumerWorkload(release, deployment.address(0));

        start(binaries, deployment, firstRunSettings());
        try (JsonConnection server = new JsonConnection(deployment.address(0))) {
            Workload workload = new Workload(release, server);
            workload.writeHistory();
            int orderCount = workload.appendOrders(8).size();
            workload.expireHistory();
            consumers.run(orderCount);
            runClients(binaries, deployment.hostAndPort(0), clients, orderCount);
        }
        stop();

        start(binaries, deployment, secondRunSettings());
        try (JsonConnection server = new JsonConnection(deployment.address(0))) {
            Workload workload = new Workload(release, server);
            String continuous = directory.resolve(ArchiveFiles.CONTINUOUS_BACKUP).toString();
            boolean isFollowed = nodeCount == 1 && release.has(Feature.CONTINUOUS_BACKUPS);
            if (isFollowed) {
                uploadBase(binaries, continuous, deployment.hostAndPort(0));
            }
            List<String> unreadOrders = workload.appendOrders(4);
            workload.leavePendingWork();
            if (isFollowed) {
                binaries.run("backup", continuous, "--address", deployment.hostAndPort(0));
            }
            backUp(binaries, deployment, directory.resolve(ArchiveFiles.BACKUP).toString());
            List<JsonNode> events = Queries.events(server);
            new Expected(
                            events,
                            workload.versions(events),
                            unreadOrders,
                            consumers.feedToken(),
                            consumers.groups(unreadOrders),
                            consumers.pendingEntries(),
                            workload.deadlines())
                    .write(directory);
        }
        stop();
    }

    /** Restores the single server's backup as a cluster with two cells and a password. */
    private void writeRestoredCluster(ReleaseBinaries binaries, Path content) throws Exception {
        Path directory = content.resolve(ArchiveFiles.RESTORED_CLUSTER);
        Path source = content.resolve(ArchiveFiles.STANDALONE).resolve(ArchiveFiles.BACKUP);
        Deployment deployment = new Deployment(directory, Deployment.NODES_OF_TWO_CELLS);
        String address = deployment.hostAndPort(0);
        binaries.run("restore", source.toString(), "--dir", deployment.data(0).toString());

        List<String> settings = layoutSettings();
        settings.add("access.password = '%s'".formatted(PASSWORD));
        binaries.setPassword(PASSWORD);
        launch(binaries, deployment, settings);
        try (JsonConnection server =
                new JsonConnection(deployment.address(0), "default", PASSWORD)) {
            RestoredClusterChecks.createAdministrator(server);
        }
        awaitPartitionMoves(binaries, address);
        binaries.run("cluster", "rebalance", "--address", address, "--cells");
        awaitPartitionMoves(binaries, address);
        backUp(binaries, deployment, directory.resolve(ArchiveFiles.BACKUP).toString());
        stop();
    }

    private static void awaitPartitionMoves(ReleaseBinaries binaries, String address)
            throws Exception {
        binaries.run("cluster", "status", "--address", address, "--watch");
    }

    private List<String> firstRunSettings() {
        List<String> settings = layoutSettings();
        if (release.has(Feature.ERASURES)) {
            settings.add("erase.delay_ms = 0");
        }
        if (release.has(Feature.COMPRESSION)) {
            settings.add("segment.codec = 'zstd'");
        }
        return settings;
    }

    private List<String> secondRunSettings() {
        List<String> settings = layoutSettings();
        if (release.has(Feature.DEADLINES)) {
            settings.add("deadlines.enabled = false");
        }
        return settings;
    }

    private static List<String> layoutSettings() {
        return new ArrayList<>(
                List.of(
                        "partition.count = " + Deployment.PARTITIONS,
                        "bucket.count = 2",
                        "segment.size_bytes = 131072"));
    }

    private void runClients(ReleaseBinaries binaries, String address, Path directory, int count)
            throws Exception {
        String[] arguments = {address, directory.toString(), Integer.toString(count)};
        if (release.has(Feature.PROCESSORS)) {
            binaries.runProgram(ProcessorProgram.class, arguments);
        }
        if (release.has(Feature.CONNECTOR)) {
            binaries.runProgram(ConnectorProgram.class, arguments);
        }
        if (release.has(Feature.PYTHON_READ_MODELS)) {
            assertThat(PythonProgram.run(binaries.home(), address, directory)).hasSize(count);
        }
    }

    /** Starts a continuous backup. A later backup to the same target adds a delta. */
    private static void uploadBase(ReleaseBinaries binaries, String target, String address)
            throws Exception {
        List<String> arguments =
                List.of("backup", target, "--address", address, "--follow", "--keep-days", "14");
        try (ServerProcess backup = binaries.launch(arguments)) {
            backup.awaitLine("recovery point");
            backup.terminate();
        }
    }

    private static void backUp(ReleaseBinaries binaries, Deployment deployment, String target)
            throws Exception {
        if (deployment.nodeCount() == 1) {
            binaries.run("backup", target, "--dir", deployment.data(0).toString());
        } else {
            binaries.run("backup", target, "--address", deployment.hostAndPort(0));
        }
    }

    private void start(ReleaseBinaries binaries, Deployment deployment, List<String> settings)
            throws Exception {
        launch(binaries, deployment, settings);
        try (JsonConnection server = new JsonConnection(deployment.address(0))) {
            Queries.events(server); // waits for a leader of each partition
        }
    }

    private void launch(ReleaseBinaries binaries, Deployment deployment, List<String> settings)
            throws Exception {
        for (int node = 0; node < deployment.nodeCount(); node++) {
            Path file = scratch.resolve("node-" + node + ".toml");
            nodes.add(binaries.launch(deployment.configure(node, file, settings)));
        }
        for (int node = 0; node < deployment.nodeCount(); node++) {
            nodes.get(node).requireReady();
        }
    }

    private void stop() throws Exception {
        for (ServerProcess node : nodes) {
            assertThat(node.terminate()).as("%s", node.log()).isZero();
        }
        nodes.clear();
    }
}
