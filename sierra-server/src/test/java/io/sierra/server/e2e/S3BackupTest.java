package io.sierra.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.storage.meta.BackupTimestampFiles;
import io.sierra.storage.meta.StoreLineage;
import io.sierra.storage.meta.StoreLineageFile;
import io.sierra.testing.ServerProcess;
import io.sierra.testing.SystemTest;
import io.sierra.tools.store.S3Server;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the backup commands as processes against a real S3 server. */
@SystemTest
final class S3BackupTest {
    @TempDir private Path home;

    @Test
    void restoreToATime_undoesATrim_butKeepsAnErasure() throws Exception {
        try (S3Server s3 = S3Server.start(Files.createDirectory(home.resolve("s3")));
                RealServer server = RealServer.withSmallSegmentsIn(home.resolve("live"));
                RespClient client = new RespClient(server.address())) {
            String target = s3.url("shop");
            Instant time;
            client.call("EAPPEND", "user-1", "Registered", "personal data");
            try (ServerProcess follower =
                    ServerLauncher.launchWith(
                            s3.environment(),
                            "backup",
                            target,
                            "--follow",
                            "--keep-days=forever",
                            "--interval=0.1",
                            "--staging-dir=" + home.resolve("staging"),
                            "--address=127.0.0.1:" + server.address().getPort())) {
                awaitRecoveryPoint(follower);
                client.call("EAPPEND", "order-1", "Placed", "three books");
                awaitRecoveryPoint(follower);
                awaitRecoveryPoint(follower); // also while the store is idle
                time = Instant.now();
                assertThat(client.call("ETRIM", "order-1", "ALL")).doesNotStartWith("-");
                assertThat(client.call("EERASE", "user-1", "-", "+")).doesNotStartWith("-");
                awaitRecoveryPoint(follower);
            }
            assertThat(
                            run(
                                    s3,
                                    "restore",
                                    target,
                                    "--to-time=" + time,
                                    "--dir=" + home.resolve("copy")))
                    .contains("recovery point ");
            assertThat(run(s3, "backup", s3.url("files"), "--dir=" + home.resolve("live")))
                    .contains(": 4 events");
            assertThat(run(s3, "backup", s3.url("files"), "--verify")).contains("verified");
            run(s3, "backup", s3.url("copy"), "--dir=" + home.resolve("copy"));
            run(s3, "restore", s3.url("copy"), "--dir=" + home.resolve("second"));
            assertThat(StoreLineage.of(idsOf("copy").ancestors().getFirst()))
                    .isEqualTo(server.node().lineage());
            assertThat(idsOf("second").ancestors()).isEqualTo(idsOf("copy").ids());
        }
        try (RealServer copy = RealServer.withSmallSegmentsIn(home.resolve("copy"));
                RespClient client = new RespClient(copy.address())) {
            assertThat(client.call("ESCAN", "order-1", "-", "+")).contains("three books");
            assertThat(client.call("ESCAN", "user-1", "-", "+"))
                    .contains("$erased")
                    .doesNotContain("personal data");
        }
    }

    @Test
    void serverStart_loadsNoClassOfTheSdk() throws Exception {
        Path log = home.resolve("classes.log");
        try (ServerProcess server =
                ServerLauncher.launchWith(
                        Map.of("JAVA_TOOL_OPTIONS", "-Xlog:class+load:file=" + log),
                        "--dir=" + home.resolve("live"),
                        "--client-address=127.0.0.1:0",
                        "--admin-address=off")) {
            server.requireReady();
        }
        assertThat(log)
                .content()
                .contains("io.sierra.storage.engine.StoreEngine")
                .doesNotContain("software.amazon");
    }

    /** Waits for two reports, because the time in a report includes the report's own delay. */
    private void awaitRecoveryPoint(ServerProcess follower)
            throws IOException, InterruptedException {
        for (int report = 0; report < 2; report++) {
            Instant start = Instant.now();
            while (new BackupTimestampFiles(home.resolve("live"))
                    .lastBackupTime()
                    .filter(start::isBefore)
                    .isEmpty()) {
                if (!follower.isAlive() || Instant.now().isAfter(start.plusSeconds(120))) {
                    follower.kill();
                    throw new AssertionError("no recovery point: " + follower.log());
                }
                Thread.sleep(20);
            }
        }
    }

    private StoreLineage idsOf(String directory) throws IOException {
        return StoreLineage.decode(
                Files.readString(home.resolve(directory).resolve(StoreLineageFile.PATH)));
    }

    private static String run(S3Server s3, String... arguments) throws Exception {
        return ServerLauncher.runWith(s3.environment(), arguments);
    }
}
