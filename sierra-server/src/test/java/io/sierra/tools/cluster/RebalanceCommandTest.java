package io.sierra.tools.cluster;

import static io.sierra.tools.cluster.OperatedCluster.poll;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RespClient;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.testing.SystemTest;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code cluster rebalance} against a real cluster with two replicas of each partition. */
@SystemTest
final class RebalanceCommandTest {
    private static final String CELLS = "cells: 2\n  cell 0: node 0, 1\n  cell 1: node 2, 3\n";
    private static final int STREAMS = 40;

    @TempDir Path home;

    /** Repeats a command of {@code sierradb cluster} until it has the expected result. */
    private String await(RealCluster cluster, String command, int exitCode, String text)
            throws Exception {
        String[] arguments =
                ("cluster " + command + " --address " + cluster.address(0)).split(" ", -1);
        return poll(
                        () -> CommandLineResult.of(home, arguments),
                        run -> run.exitCode() == exitCode && (run.out() + run.err()).contains(text))
                .out();
    }

    @Test
    void scatteredCluster_movesIntoCells_afterAPreview() throws Exception {
        try (RealCluster cluster = new RealCluster(home, 4, 2)) {
            for (int node = 0; node < 3; node++) {
                cluster.start(node, node, 3);
            }
            await(cluster, "status --watch", 0, "");
            cluster.start(3);
            await(cluster, "resize 4", 0, "resizing");
            await(
                    cluster,
                    "status --watch",
                    0,
                    "cells: none, the replicas stay scattered until you run `sierradb cluster"
                            + " rebalance --cells`");
            try (RespClient client = cluster.connect(0)) {
                for (int i = 0; i < STREAMS; i++) {
                    assertThat(client.call("EAPPEND", "s" + i, "Kept")).doesNotStartWith("-");
                }
            }

            cluster.stop(3);
            RealCluster.await(
                    "node 0 notices the stop",
                    () ->
                            !Objects.requireNonNull(cluster.node(0).cluster())
                                    .status()
                                    .nodes()
                                    .get(3)
                                    .isUp());
            await(cluster, "rebalance --cells", 1, "Start or replace the nodes [3]");
            cluster.start(3);
            assertThat(await(cluster, "rebalance --cells --dry-run", 0, CELLS))
                    .containsPattern("dry run: [1-9]\\d* replicas would move");
            assertThat(cluster.node(0).features()).doesNotContain(FormatFeatures.CELLS);

            await(cluster, "rebalance --cells", 0, "the cluster has cells");

            await(cluster, "status --watch", 0, CELLS);
            await(cluster, "rebalance --cells --dry-run", 0, "dry run: 0 replicas would move");
            assertThat(Objects.requireNonNull(cluster.node(0).cluster()).status().partitions())
                    .extracting(partition -> partition.wanted().stream().sorted().toList())
                    .containsOnly(List.of(0, 1), List.of(2, 3));
            for (int node = 0; node < 4; node++) {
                assertThat(cluster.node(node).features()).contains(FormatFeatures.CELLS);
            }
            try (RespClient client = cluster.connect(3)) {
                assertThat(client.call("INFO", "cluster")).contains("cluster_cells:0+1,2+3");
                for (int i = 0; i < STREAMS; i++) {
                    assertThat(client.call("ESCAN", "s" + i, "-", "+")).contains("Kept");
                }
            }
        }
    }

    @Test
    void withoutCells_isAUsageError() {
        CommandLineResult run = CommandLineResult.of(home, "cluster", "rebalance");

        assertThat(run.exitCode()).isEqualTo(2);
        assertThat(run.err()).contains("--cells");
    }
}
