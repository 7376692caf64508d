package io.sierra.tools.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the commands of a continuous backup with a directory as the target. */
@IntegrationTest
final class ContinuousBackupCommandsTest {
    @TempDir private Path home;

    private CommandLineResult run(String line) {
        return CommandLineResult.of(home, line.split(" ", -1));
    }

    private String succeed(String line) {
        CommandLineResult result = run(line);
        assertThat(result.exitCode()).as(result.err()).isZero();
        return result.out();
    }

    private static String backupOf(RealServer server) {
        return "backup target --address 127.0.0.1:" + server.address().getPort();
    }

    @Test
    void existingTarget_becomesContinuous_andOnlyOneRestoredCopyTakesOver() throws IOException {
        try (RealServer server = RealServer.withSmallSegmentsIn(home.resolve("live"));
                RespClient client = new RespClient(server.address())) {
            client.call("EAPPEND", "order-1", "Placed");
            succeed(backupOf(server));
            assertThat(run(backupOf(server) + " --keep-days 1").err())
                    .contains("requires --follow");
            assertThat(succeed(backupOf(server) + " --take-over")).contains("; 0 bytes copied");
            client.call("EAPPEND", "order-2", "Placed");
            String time =
                    succeed(backupOf(server))
                            .strip()
                            .replaceAll("recovery point (.*): 2 events", "$1");
            client.call("ETRIM", "order-2", "ALL");
            succeed(backupOf(server) + " --keep-days forever");

            assertThat(run(backupOf(server) + " --keep 1").err()).contains("use --keep-days");
            assertThat(succeed("backup --verify target")).contains("recovery points from ");
            assertThat(succeed("restore target --dir first --to-time " + time))
                    .contains("recovery point " + time, ": 2 events", "order-2: ");
            assertThat(run("backup target --dir first").err())
                    .contains("holds a continuous backup");
            try (RealServer first = RealServer.withSmallSegmentsIn(home.resolve("first"))) {
                assertThat(run(backupOf(first)).err()).contains("--take-over");
                succeed(backupOf(first) + " --take-over --yes");
            }
            assertThat(run(backupOf(server) + " --follow").err()).contains("owns the target");
        }
        assertThat(succeed("restore target --dir second")).contains(": 2 events");
        try (RealServer second = RealServer.withSmallSegmentsIn(home.resolve("second"))) {
            assertThat(run(backupOf(second)).err()).contains("owns the target");
        }
    }

    @Test
    void targetOfAFailedFirstBackup_stillRequiresKeepDays() throws IOException {
        Path target = Files.createDirectory(home.resolve("target"));
        Files.writeString(target.resolve("store-id"), new UUID(0, 1) + "\n");

        CommandLineResult result = run("backup target --address 127.0.0.1:1 --follow");

        assertThat(result.exitCode()).isEqualTo(2);
        assertThat(result.err()).contains("--follow requires --keep-days");
    }

    @Test
    void delta_takesTheAccessOfOthersToAnOlderTargetAway() throws IOException {
        Path log = home.resolve("target/log");
        try (RealServer server = RealServer.withSmallSegmentsIn(home.resolve("live"))) {
            succeed(backupOf(server) + " --take-over");
            Files.setPosixFilePermissions(log, PosixFilePermissions.fromString("rwxr-xr-x"));

            succeed(backupOf(server));
        }

        assertThat(Files.getPosixFilePermissions(log))
                .isEqualTo(PosixFilePermissions.fromString("rwxr-x---"));
    }

    @Test
    void restore_listsManySkippedDeletionsInAFile() throws IOException {
        try (RealServer server = RealServer.withSmallSegmentsIn(home.resolve("live"));
                RespClient client = new RespClient(server.address())) {
            for (int i = 0; i < 102; i++) {
                client.call("EAPPEND", "customer-" + i, "Placed");
            }
            String time =
                    succeed(backupOf(server) + " --take-over")
                            .replaceAll("(?s).*recovery point (\\S+):.*", "$1");
            for (int i = 0; i < 102; i++) {
                client.call("ETRIM", "customer-" + i, "ALL");
            }
            succeed(backupOf(server));

            assertThat(succeed("restore target --dir copy --to-time " + time))
                    .contains("and 2 more; all are listed in ");
            assertThat(Files.readAllLines(home.resolve("copy/skipped-deletions.txt")))
                    .hasSize(102)
                    .contains("customer-101: the deleted stream is restored");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "backup gs://bucket/shop --dir data, expected a directory or s3://",
        "backup s3:/bucket --list, expected a directory or s3://",
        "restore https://localhost/shop --dir data, expected a directory or s3://",
        "backup target --follow, require --address",
        "backup target --address 127.0.0.1:1 --keep-days 0, --keep-days must be at least 1",
        "backup target --address 127.0.0.1:1 --follow --keep-days never, or forever",
        "backup target --address 127.0.0.1:1 --follow, --follow requires --keep-days",
        "backup target --address 127.0.0.1:1 --follow --interval NaN, must be from",
        "restore target --dir data --to-time 2027-01-05T09:41, must be a time with a zone",
        "restore target --dir data --to-time 1700000000, write 2023-11-14T22:13:20Z",
        "restore target --dir data --to-time 20270105, gives no year from 1980"
    })
    void invalidArgument_isExplained_andCreatesNothing(String line, String message) {
        CommandLineResult result = run(line);

        assertThat(result.exitCode()).isNotZero();
        assertThat(result.err()).contains(message);
        assertThat(home).isEmptyDirectory();
    }
}
