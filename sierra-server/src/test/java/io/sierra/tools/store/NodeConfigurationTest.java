package io.sierra.tools.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.cli.CommandLineResult;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The offline tools accept the configuration and the flags of a cluster's node. */
@IntegrationTest
final class NodeConfigurationTest {
    @TempDir private Path home;

    @BeforeEach
    void configure() throws IOException {
        Files.writeString(
                home.resolve("cluster.toml"),
                """
                [[nodes]]
                dir = "other"
                network.cluster_address = "192.0.2.1:7000"

                [[nodes]]
                dir = "data"
                network.cluster_address = "192.0.2.2:7000"
                """);
    }

    private CommandLineResult run(String line) {
        return CommandLineResult.of(home, line.split(" "));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "%s -c cluster.toml --dir data",
                "%s -c cluster.toml --node-index 1 --cluster-keys keys --client-address off",
                "-c cluster.toml -i 1 --node-zone a %s"
            })
    void everyTool_findsTheStoreOfTheNode(String line) throws IOException {
        SmallStoreFixture.in(home.resolve("data"));

        for (String tool :
                List.of(
                        "verify",
                        "scrub",
                        "repair",
                        "reindex",
                        "stats",
                        "dump --bucket 0",
                        "backup target")) {
            CommandLineResult result = run(line.formatted(tool));
            assertThat(result.exitCode()).as("%s: %s", tool, result).isZero();
            assertThat(result.err()).doesNotContain("sierradb:");
        }
        assertThat(run(line.formatted("find stream-1")).out()).contains("data.evts");
        assertThat(run(line.formatted("cluster recover --yes")).err())
                .contains(home.resolve("data").toString());
        assertThat(run("restore target -c cluster.toml --dir restored").exitCode()).isZero();
    }

    @ParameterizedTest
    @CsvSource({
        "repair -c cluster.toml, dir differs between the [[nodes]] entries: add --node-index",
        "repair -c cluster.toml -i 2, must be less than node.count",
        "repair -c cluster.toml -i one, node.index = one (--node-index)"
    })
    void unknownNode_isRejected(String line, String problem) {
        assertThat(run(line).err()).contains(problem);
    }
}
