package io.sierra.tools.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.backup.BackupTarget;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.meta.BackupKind;
import io.sierra.storage.meta.BackupTimestampFiles;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which stores may write to the targets of an original store. */
@SystemTest
final class BackupOverwriteGuardTest {
    private static final String DRILL = "restored with --drill";

    @TempDir private Path home;

    @BeforeEach
    void backUpTheOriginal() throws IOException {
        try (RealServer server = start("live");
                RespClient client = new RespClient(server.address())) {
            succeed("backup log --take-over" + at(server));
            client.call("EAPPEND", "order-1", "Placed");
            succeed("backup log" + at(server));
            succeed("backup single" + at(server));
            succeed("backup files --dir live");
        }
    }

    @Test
    void drill_writesOnlyToItsOwnTarget_untilItsMarkerIsDeleted() throws IOException {
        assertThat(succeed("restore files --dir copy --drill")).doesNotContain("--take-over");

        assertThat(fail("backup files --dir copy")).contains(DRILL);
        try (RealServer copy = start("copy")) {
            assertThat(fail("backup single" + at(copy))).contains(DRILL);
            assertThat(fail("backup log --take-over --follow" + at(copy))).contains(DRILL);

            succeed("backup trial --take-over" + at(copy));
            succeed("backup trial" + at(copy));
            try (RealServer original = start("live")) {
                succeed("backup trial --take-over --yes" + at(original));
            }
            assertThat(fail("backup trial --take-over" + at(copy))).contains(DRILL);
        }
        succeed("backup own --dir copy");
        succeed("backup own --dir copy");
        succeed("restore own --dir second --drill");
        assertThat(fail("backup own --dir second")).contains(DRILL);

        Files.delete(home.resolve("copy/drill"));
        succeed("backup files --dir copy");
    }

    @Test
    void restoredCluster_takesOverThroughAnyNode_unlessItIsADrill() throws Exception {
        try (RealCluster cluster = new RealCluster(home.resolve("cluster"), 2, 2)) {
            succeed("restore log --drill --as-it-was --dir " + cluster.data(0));
            cluster.store =
                    StoreOptions.defaults().withSegmentSizeBytes(StoreOptions.MIN_SEGMENT_BYTES);
            cluster.startAll();
            assertThat(fail("backup log --take-over --address " + cluster.address(1)))
                    .contains(DRILL);

            assertThat(cluster.data(1).resolve("drill")).exists();
            assertThat(cluster.data(1).resolve("as-it-was")).exists();

            Files.delete(cluster.data(0).resolve("drill"));
            String takeover = " --take-over --yes --address " + cluster.address(0);
            assertThat(succeed("backup log" + takeover)).doesNotContain("unrelated");
            assertThat(succeed("backup single" + takeover)).doesNotContain("unrelated");

            cluster.stop(0);
            cluster.start(0);
            RealCluster.await(
                    "node 1 is promoted", () -> Files.notExists(cluster.data(1).resolve("drill")));
        }
    }

    @Test
    void unrelatedStore_needsEvents_andLeavesTheEarlierHistoryRestorable() throws IOException {
        try (RealServer other = start("other");
                RespClient client = new RespClient(other.address())) {
            assertThat(client.call("ACL", "SETUSER", "admin", "on", ">secret", "~*", "+@all"))
                    .isEqualTo("+OK\r\n");
            assertThat(fail("backup log --take-over" + at(other))).contains("has no events");
            assertThat(fail("backup single --take-over" + at(other))).contains("has no events");

            client.call("EAPPEND", "order-1", "Other");
            for (String target : new String[] {"log", "single"}) {
                String takeover = "backup " + target + " --take-over --yes" + at(other);
                String restore =
                        succeed(takeover)
                                .replaceAll(
                                        "(?s).*unrelated.*sierradb (restore .*)DIRECTORY.*", "$1");
                assertThat(succeed(restore + "earlier-" + target)).contains(": 1 events");
                assertThat(succeed(takeover)).doesNotContain("unrelated");
            }
        }
    }

    @Test
    void adviceOfRestore_resumesBothBackups_andEachReportsItsKind() throws IOException {
        assertThat(succeed("restore log --dir new"))
                .contains("backup log --address HOST:PORT --take-over", "need an empty target");
        BackupTimestampFiles times = new BackupTimestampFiles(home.resolve("new"));

        try (RealServer server = start("new")) {
            assertThat(succeed("backup log --take-over --yes" + at(server)))
                    .doesNotContain("unrelated");
            succeed("backup log" + at(server));
            assertThat(fail("backup single" + at(server))).contains("move these backups away");
        }
        assertThat(fail("backup files --dir new")).contains("move these backups away");
        assertThat(times.lastBackupTime(BackupKind.CONTINUOUS)).isPresent();
        assertThat(times.lastBackupTime(BackupKind.DIR)).isEmpty();

        Files.move(home.resolve("files"), home.resolve("old"));
        succeed("backup files --dir new");
        assertThat(times.lastBackupTime(BackupKind.DIR)).isPresent();
        assertThat(times.lastBackupTime(BackupKind.ADDRESS)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " TIMESTAMP 5"})
    void olderDrill_continuesTheTargetsWithItsOwnEntries(String option) throws IOException {
        succeed("restore files --dir copy --drill");
        Files.delete(home.resolve("copy/drill"));
        try (RealServer copy = start("copy");
                RespClient client = new RespClient(copy.address())) {
            client.call(("EAPPEND order-1 Paid" + option).split(" ", -1));
            succeed("backup files --dir copy");
            succeed("backup single" + at(copy));
            Files.createFile(home.resolve("copy/drill"));

            succeed("backup files --dir copy");
            succeed("backup single" + at(copy));
        }
        succeed("restore files --dir second --drill");
        assertThat(fail("backup files --dir second")).contains(DRILL);
    }

    @Test
    void olderIdleDrill_continuesOnlyTheTargetWhoseBackupItRecorded() throws IOException {
        succeed("restore files --dir copy --drill");
        Files.delete(home.resolve("copy/drill"));
        succeed("backup files --dir live");
        succeed("backup own --dir copy");
        Files.createFile(home.resolve("copy/drill"));
        Files.delete(home.resolve("copy/last-backup-dir"));
        try (BackupTarget own = BackupTarget.open(home.resolve("own"))) {
            new BackupTimestampFiles(home.resolve("copy"))
                    .recordSuccess(Instant.parse(own.manifest(Optional.empty()).finishedAt()));
        }

        assertThat(fail("backup files --dir copy")).contains(DRILL);
        succeed("backup own --dir copy");
        succeed("backup own --dir copy");
    }

    @Test
    void olderDrill_isRejectedByTheOriginalsLaterBackups_andRaisesTheAlerts() throws IOException {
        String[] mirrored = {"EAPPEND", "order-1", "Paid", "EVENT_ID", new UUID(1, 2).toString()};
        try (RealServer live = start("live");
                RespClient client = new RespClient(live.address())) {
            client.call("EAPPEND", "order-2", "Due", "TIMESTAMP", "4000000000000");
            succeed("backup files --dir live");
            succeed("restore files --dir copy --drill");
            Files.writeString(home.resolve("copy/drill"), "");
            assertThat(client.call(mirrored)).doesNotStartWith("-");
            succeed("backup files --dir live");
            succeed("backup single" + at(live));
        }
        try (RealServer copy = start("copy");
                RespClient client = new RespClient(copy.address())) {
            client.call(mirrored);

            assertThat(fail("backup files --dir copy")).contains(DRILL);
            assertThat(fail("backup single" + at(copy))).contains(DRILL);

            assertThat(client.call("INFO", "persistence"))
                    .contains("backup_time_dir:0", "backup_time_address:0");
        }
    }

    @Test
    void storeAsItWas_takesOverOnlyWithoutUndoneErasures() throws IOException {
        try (RealServer live = start("live");
                RespClient client = new RespClient(live.address())) {
            client.call("EERASE", "order-1", "-", "+");
            succeed("backup log" + at(live));
            succeed("backup single" + at(live));
        }
        assertThat(succeed("restore files --as-it-was --dir then"))
                .contains("new target")
                .doesNotContain("--take-over");

        try (RealServer then = start("then");
                RespClient client = new RespClient(then.address())) {
            for (String target : new String[] {"log", "single"}) {
                assertThat(fail("backup " + target + " --take-over" + at(then)))
                        .contains("use a new target", "EERASE order-1 0 0");
                assertThat(fail("backup " + target + at(then)))
                        .contains("use a new target")
                        .doesNotContain("--take-over");
            }
            succeed("backup new --take-over" + at(then));

            client.call("EERASE", "order-1", "-", "+");
            assertThat(succeed("backup log --take-over --yes" + at(then))).doesNotContain("EERASE");
        }
    }

    private RealServer start(String directory) throws IOException {
        return RealServer.withSmallSegmentsIn(home.resolve(directory));
    }

    private static String at(RealServer server) {
        return " --address 127.0.0.1:" + server.address().getPort();
    }

    private String succeed(String line) {
        return run(line, 0);
    }

    private String fail(String line) {
        return run(line, 1);
    }

    private String run(String line, int exitCode) {
        CommandLineResult result = CommandLineResult.of(home, line.split(" ", -1));
        assertThat(result.exitCode()).as("%s: %s", line, result.err()).isEqualTo(exitCode);
        return result.out() + result.err();
    }
}
