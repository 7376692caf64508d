package io.sierra.tools.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RespClient;
import io.sierra.storage.meta.BackupTimestampFiles;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code backup --dir} of a cluster node is complete only while the node is up to date. */
@SystemTest
final class NodeFileBackupTest {
    @TempDir Path home;

    private CommandLineResult run(String... arguments) {
        CommandLineResult run = CommandLineResult.of(home, arguments);
        assertThat(run.exitCode()).as(run.err()).isZero();
        return run;
    }

    private CommandLineResult backUp(Path directory) {
        return run("backup", "target", "--dir", directory.toString());
    }

    private static String append(RealCluster cluster, int node, int stream) throws IOException {
        try (RespClient client = cluster.connect(node)) {
            return client.call("EAPPEND", "order-" + stream, "Placed");
        }
    }

    @Test
    void onlyACurrentNode_makesACompleteBackup() throws Exception {
        try (RealCluster cluster = new RealCluster(home, 3, 3)) {
            cluster.appendTimeout = Duration.ofSeconds(2);
            cluster.startAll();
            Path data = cluster.data(0);
            for (int stream = 0; stream < 20; stream++) {
                assertThat(append(cluster, 1, stream)).doesNotStartWith("-");
            }

            CommandLineResult current = backUp(data);
            assertThat(current.out()).contains(": 20 events in ");
            assertThat(current.err()).doesNotContain("PARTIAL");
            Optional<Instant> reported = new BackupTimestampFiles(data).lastBackupTime();
            assertThat(reported).isPresent();

            cluster.stop(1);
            cluster.stop(2);
            assertThat(backUp(data).err()).contains("PARTIAL", "has not confirmed");

            cluster.stop(0);
            CommandLineResult stopped = backUp(data);
            assertThat(stopped.out()).contains(": 20 events in ", "omitted 0 later log entries");
            assertThat(stopped.err()).contains("PARTIAL", "the node is stopped");

            Files.delete(data.resolve("cluster.json"));
            assertThat(backUp(data).err()).contains("PARTIAL");

            assertThat(new BackupTimestampFiles(data).lastBackupTime()).isEqualTo(reported);
            assertThat(data).isDirectoryNotContaining("glob:**/backup-re*");
        }
        List<String> listed = run("backup", "--verify", "target").out().lines().toList();
        assertThat(listed)
                .map(line -> line.contains(", PARTIAL"))
                .containsExactly(false, true, true, true);
        String newest = listed.getLast().split(" ", -1)[0];

        CommandLineResult restored = run("restore", "target", "--dir", "default");
        assertThat(restored.out()).contains("restored backup " + newest);
        assertThat(restored.err()).contains(newest + " is PARTIAL").doesNotContain("skipping");
    }
}
