package io.sierra.tools.cluster;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.StreamId;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the growth of a single node that has an accepted data loss. */
@SystemTest
final class AcceptedLossClusterTest {
    private static final int NODES = 3;
    private static final int EVENTS = 3;
    private static final String STREAM = "s";
    private static final int PARTITION =
            StreamId.of(STREAM).defaultPartitionKey().hash() % OperatedCluster.PARTITIONS;

    @TempDir private Path home;

    @ParameterizedTest(name = "lost event: {0}")
    @ValueSource(ints = {1, EVENTS - 1})
    void partitionWithLoss_gainsReplicas_andSurvivesItsFirstNode(int lost) throws Exception {
        try (OperatedCluster cluster = new OperatedCluster(home, NODES, NODES)) {
            fill(cluster);
            corrupt(cluster, "event-" + lost);
            runOnData(cluster, 0, "repair --accept-loss --yes");

            cluster.start(NODES, 0, 1, 2);
            assertAvailable(cluster, "grown");
            cluster.stop(0);
            try (RespClient client = cluster.nodes.connect(1)) {
                OperatedCluster.poll(
                        () -> client.callWithText("EAPPEND", STREAM, "without-0"),
                        reply -> !reply.startsWith("-"));
            }
            cluster.start(NODES, 0);
            assertAvailable(cluster, "restarted");
            assertExportAndImport(cluster);

            cluster.stop(0, 1, 2);
            for (int node = 0; node < NODES; node++) {
                runOnData(cluster, node, "verify");
            }
        }
    }

    private void assertExportAndImport(OperatedCluster cluster) throws IOException {
        String file = home.resolve("events.jsonl").toString();
        CommandLineResult exported =
                cluster.runLocally("export -o", file, "--address", cluster.nodes.address(1));
        assertThat(exported.exitCode()).as("%s", exported).isZero();
        try (RealServer server = RealServer.with(cluster.nodes.store, home.resolve("new"));
                RespClient client = server.connect()) {
            CommandLineResult imported =
                    cluster.runLocally(
                            "import",
                            file,
                            "--renumber",
                            "--address",
                            "127.0.0.1:" + server.address().getPort());
            assertThat(imported.exitCode()).as("%s", imported).isZero();
            assertThat(client.callWithText("ESCAN", STREAM, "-", "+"))
                    .contains("event-0", "restarted2");
        }
    }

    private static void fill(OperatedCluster cluster) throws Exception {
        try (RealServer server = RealServer.with(cluster.nodes.store, cluster.nodes.data(0));
                RespClient client = server.connect()) {
            for (int i = 0; i < EVENTS; i++) {
                assertThat(client.callWithText("EAPPEND", STREAM, "event-" + i))
                        .doesNotStartWith("-");
            }
        }
    }

    private static void corrupt(OperatedCluster cluster, String eventName) throws IOException {
        Path file =
                cluster.nodes
                        .data(0)
                        .resolve(
                                "buckets/%05d/segments/0000000000/data.evts"
                                        .formatted(PARTITION % 2));
        byte[] bytes = Files.readAllBytes(file);
        bytes[new String(bytes, ISO_8859_1).indexOf(eventName)] = 0;
        Files.write(file, bytes);
    }

    private static void runOnData(OperatedCluster cluster, int node, String line) {
        CommandLineResult result =
                cluster.runLocally(line, "--dir", cluster.nodes.data(node).toString());
        assertThat(result.exitCode()).as("%s", result).isZero();
    }

    private static void assertAvailable(OperatedCluster cluster, String eventName)
            throws Exception {
        awaitVoters(cluster);
        for (int node = 0; node < NODES; node++) {
            String name = eventName + node;
            try (RespClient client = cluster.nodes.connect(node)) {
                OperatedCluster.poll(
                        () -> client.callWithText("EAPPEND", STREAM, name),
                        reply -> !reply.startsWith("-"));
            }
            try (RespClient client = cluster.nodes.connect(node)) {
                assertThat(
                                OperatedCluster.poll(
                                        () -> client.callWithText("ESCAN", STREAM, "-", "+"),
                                        reply -> reply.contains(name)))
                        .contains("event-0");
            }
        }
        awaitVoters(cluster);
    }

    /** Waits until all partitions have a leader and have grown. */
    private static void awaitVoters(OperatedCluster cluster) throws Exception {
        OperatedCluster.poll(
                () -> Objects.requireNonNull(cluster.nodes.node(0).cluster()).status().partitions(),
                partitions ->
                        partitions.stream()
                                .allMatch(it -> it.leader() >= 0 && it.voters().size() == NODES));
    }
}
