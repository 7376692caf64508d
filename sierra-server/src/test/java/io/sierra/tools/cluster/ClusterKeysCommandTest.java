package io.sierra.tools.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.cli.CommandLineResult;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@IntegrationTest
final class ClusterKeysCommandTest {
    @TempDir Path home;

    @Test
    void keys_createsFileAndPrintsInstructions() {
        Path file = home.resolve("cluster.keys");

        CommandLineResult run = CommandLineResult.of(home, "cluster", "keys", file.toString());

        assertThat(run)
                .isEqualTo(
                        new CommandLineResult(
                                0,
                                "created "
                                        + file
                                        + ": copy this file to all nodes and set cluster.keys to"
                                        + " its path\n",
                                ""));
        assertThat(file).isNotEmptyFile();
    }

    @Test
    void keys_existingFile_isNotOverwritten() throws IOException {
        Path file = Files.writeString(home.resolve("cluster.keys"), "in use");

        CommandLineResult run = CommandLineResult.of(home, "cluster", "keys", file.toString());

        assertThat(run.exitCode()).isEqualTo(1);
        assertThat(run.err())
                .startsWith("sierradb: " + file + " already exists and was not overwritten: ");
        assertThat(file).hasContent("in use");
    }

    @Test
    void keys_missingDirectory_failsWithOneLineError() {
        Path file = home.resolve("none/cluster.keys");

        CommandLineResult run = CommandLineResult.of(home, "cluster", "keys", file.toString());

        assertThat(run)
                .isEqualTo(
                        new CommandLineResult(
                                1,
                                "",
                                "sierradb: directory "
                                        + home.resolve("none")
                                        + " does not exist\n"));
    }

    @Test
    void cluster_withoutSubcommand_isUsageError() {
        assertThat(CommandLineResult.of(home, "cluster"))
                .isEqualTo(
                        new CommandLineResult(
                                2,
                                "",
                                """
                                sierradb: cluster requires a subcommand
                                see sierradb cluster --help
                                """));
        assertThat(CommandLineResult.of(home, "cluster", "keys").exitCode()).isEqualTo(2);
    }
}
