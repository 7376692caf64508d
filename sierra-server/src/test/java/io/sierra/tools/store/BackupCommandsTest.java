package io.sierra.tools.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.membership.ClusterSize;
import io.sierra.cluster.membership.NodeIdentity;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RealServer;
import io.sierra.storage.EventStore;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.meta.BackupTimestampFiles;
import io.sierra.storage.meta.HistoryIdFile;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the output and exit codes of {@code backup} and {@code restore}. */
@IntegrationTest
final class BackupCommandsTest {
    @TempDir private Path home;
    private FilledStoreFixture filled;

    @BeforeEach
    void fill() throws IOException {
        filled = FilledStoreFixture.in(home.resolve("data"));
    }

    private CommandLineResult run(String... arguments) {
        return CommandLineResult.of(home, arguments);
    }

    @Test
    void corruptStore_isReportedByBackupAndRestore() throws IOException {
        int last = 0;
        while (Files.exists(filled.segment(0, last + 1))) {
            last++;
        }
        FilledStoreFixture.flip(
                filled.segment(0, last), 100); // in the checkpoint of the open segment

        CommandLineResult made = run("backup", "target", "--dir", "data");
        assertThat(made.exitCode()).isEqualTo(1);
        assertThat(new BackupTimestampFiles(home.resolve("data")).lastBackupTime()).isEmpty();
        assertThat(made.err()).contains("corrupt: " + filled.segment(0, last) + " at offset 64");
        assertThat(run("backup", "--list", "target").out()).contains(", DAMAGED");
        CommandLineResult restored = run("restore", "target", "--dir", "drill");
        assertThat(restored.exitCode()).isEqualTo(1);
        assertThat(restored.out()).contains("DIVERGED", "stores only a version");
        assertThat(restored.err()).contains("corrupt: " + filled.segment(0, last));
    }

    @Test
    void backup_mixingDirAndAddressInOneTarget_isRejected() throws IOException {
        try (RealServer server = RealServer.withSmallSegmentsIn(home.resolve("live"))) {
            String address = "127.0.0.1:" + server.address().getPort();
            assertThat(run("backup", "files", "--dir", "live").exitCode()).isZero();
            assertThat(run("backup", "events", "--address", address).exitCode()).isZero();

            CommandLineResult mixed = run("backup", "files", "--address", address);
            assertThat(mixed.exitCode()).isEqualTo(1);
            assertThat(mixed.err()).contains("contains backups made with --dir: use a separate");
            assertThat(run("backup", "events", "--dir", "live").err())
                    .contains("contains backups made with --address: use a separate");
            assertThat(run("backup", "events", "--dir", "data").err())
                    .contains("contains backups of store ");
        }
    }

    @Test
    void backup_ofADiskReplacedByAClone_succeedsAfterFollowingTheAdvice() throws IOException {
        Path data = home.resolve("data");
        FilledStoreFixture donor = filled.copyTo(home.resolve("donor"));
        try (EventStore store = filled.open()) {
            filled.append(store);
        }
        String[] job = {"backup", "target", "--dir", "data", "--keep", "1"};
        assertThat(run(job).exitCode()).isZero();
        FilledStoreFixture.deleteTree(data);
        FilledStoreFixture clone = donor.copyTo(data);
        try (Device device = FileDevice.open(data)) {
            HistoryIdFile.CLONE.create(device);
        }

        CommandLineResult rejected = run(job);
        assertThat(rejected.exitCode()).isEqualTo(1);
        assertThat(rejected.err()).contains("has been replaced", "move these backups away");
        Files.move(home.resolve("target"), home.resolve("old"));
        assertThat(run(job).exitCode()).isZero();
        assertThat(run(job).exitCode()).isZero();
        assertThat(run("restore", "old", "--dir", "restored").exitCode()).isZero();

        Files.delete(clone.segment(0, 1));
        CommandLineResult unrepaired = run("repair", "--dir", "data", "--from", "old");
        assertThat(unrepaired.exitCode()).isEqualTo(1);
        assertThat(unrepaired.out()).contains("repair cannot use the backups in old");
        assertThat(run("repair", "--dir", "data", "--from", "donor").err())
                .contains("is not a backup target");
        assertThat(run("repair", "--dir", "data", "--from", "target", "--yes").exitCode()).isZero();
    }

    @Test
    void backup_duringAClone_doesNotClaimTheTarget() throws IOException {
        Files.createDirectory(home.resolve("data/clone"));

        CommandLineResult rejected = run("backup", "target", "--dir", "data");

        assertThat(rejected.exitCode()).isEqualTo(1);
        assertThat(rejected.err()).contains("still copying", "run the backup again");
        assertThat(home.resolve("target/store-id")).doesNotExist();
    }

    @Test
    void restore_compressesByTheConfigurationFileOfTheServer() throws IOException {
        run("backup", "target", "--dir", "data");
        Files.writeString(home.resolve("server.toml"), "[segment]\ncodec = \"zstd\"\n");

        CommandLineResult restored =
                run("restore", "target", "--dir", "restored", "--config", "server.toml");

        assertThat(restored.exitCode()).as(restored.err()).isZero();
        assertThat(
                        Files.size(
                                home.resolve("restored")
                                        .resolve(
                                                home.resolve("data")
                                                        .relativize(filled.segment(0, 0)))))
                .isLessThan(Files.size(filled.segment(0, 0)));
        assertThat(run("verify", "--dir", "restored").exitCode()).isZero();
    }

    @Test
    void failedBackup_removesItsFiles() throws IOException {
        assertThat(run("backup", "target", "--dir", "data").exitCode()).isZero();
        Path manifests = home.resolve("target/manifests");
        try (Stream<Path> files = Files.list(manifests)) {
            Files.delete(files.findFirst().orElseThrow());
        }
        Path blocked; // the backup fails here, after it has copied the earlier segments
        try (Stream<Path> files = Files.list(home.resolve("target/segments/00001"))) {
            blocked = files.sorted().toList().getLast();
        }
        Files.delete(blocked);
        Files.createDirectories(blocked.resolveSibling(blocked.getFileName() + ".tmp/in-the-way"));

        CommandLineResult failed = run("backup", "target", "--dir", "data");

        assertThat(failed.exitCode()).isEqualTo(1);
        assertThat(failed.err()).doesNotContain("Exception");
        assertThat(home.resolve("target/segments/00000")).isEmptyDirectory();
    }

    @Test
    void successfulBackup_recordsItsTimeInTheStore() {
        Instant before = Instant.now();

        assertThat(run("backup", "target", "--dir", "data").exitCode()).isZero();

        assertThat(new BackupTimestampFiles(home.resolve("data")).lastBackupTime())
                .hasValueSatisfying(end -> assertThat(end).isBetween(before, Instant.now()));
    }

    @Test
    void corruptCopy_isFoundByVerifyAndReplacedByTheNextBackup() throws IOException {
        run("backup", "target", "--dir", "data");
        Path copy;
        try (Stream<Path> files = Files.list(home.resolve("target/segments/00000"))) {
            copy = files.sorted().findFirst().orElseThrow();
        }
        FilledStoreFixture.flip(copy, 1_000);
        assertThat(run("backup", "target", "--dir", "data", "--skip-checksums").err()).isEmpty();

        CommandLineResult corrupted = run("backup", "--verify", "target");
        assertThat(corrupted.exitCode()).isEqualTo(1);
        assertThat(corrupted.out().lines()).hasSize(2).allMatch(line -> line.endsWith(", DAMAGED"));
        assertThat(corrupted.err()).hasLineCount(1).contains(copy + ": SHA-256 should be");

        assertThat(run("backup", "target", "--dir", "data").err()).contains("warning: " + copy);
        CommandLineResult healed = run("backup", "--verify", "target");
        assertThat(healed.exitCode()).isZero();
        assertThat(healed.out().lines()).hasSize(3).allMatch(line -> line.endsWith(", verified"));
    }

    @Test
    void partialBackupWithFewerEvents_isSkippedWithAWarning() throws IOException {
        assertThat(run("backup", "target", "--dir", "data").exitCode()).isZero();
        try (Device device = FileDevice.open(home.resolve("data"))) {
            new NodeIdentity(0, 7, new UUID(1, 1), false).write(device);
        }
        assertThat(run("backup", "target", "--dir", "data").out()).containsPattern("omitted [1-9]");
        List<String> ids =
                run("backup", "--list", "target")
                        .out()
                        .lines()
                        .map(line -> line.split(" ", -1)[0])
                        .toList();
        String advice = "pass --backup " + ids.getLast();

        CommandLineResult restored = run("restore", "target", "--dir", "new");
        assertThat(restored.out()).contains("restored backup " + ids.getFirst());
        assertThat(restored.err()).contains(advice);
        assertThat(run("restore", "target", "--dir", "standby", "--prepare").err())
                .contains(advice);
        assertThat(run("restore", "target", "--dir", "chosen", "--backup", ids.getLast()).out())
                .contains("restored backup " + ids.getLast());
    }

    @Test
    void nodeThatLacksPartitions_makesAPartialBackup() throws IOException {
        try (Device device = FileDevice.open(home.resolve("data"))) {
            new NodeIdentity(0, 7, new UUID(1, 1), false).write(device);
            new ClusterSize(1, 5, 3).write(device);
        }

        assertThat(run("backup", "target", "--dir", "data").err()).contains("PARTIAL", "--address");
        assertThat(new BackupTimestampFiles(home.resolve("data")).lastBackupTime()).isEmpty();
        assertThat(run("backup", "--list", "target").out()).contains(", PARTIAL");
        assertThat(run("restore", "target", "--dir", "new", "--drill").err()).contains("PARTIAL");
        assertThat(home.resolve("new/drill")).exists();
    }

    @Test
    void invalidArguments_areReported() {
        assertThat(run("backup", "--verify", "target", "--keep", "1").err())
                .contains("--verify checks existing backups");
        assertThat(run("restore", "target", "--dir", "new", "--undo-trims", "--as-it-was").err())
                .contains("specify only one");
        assertThat(run("backup").err()).contains("missing required parameter: 'TARGET'");
        assertThat(run("backup", "target", "--keep", "0").err())
                .contains("--keep must be at least 1");
        assertThat(run("backup", "target", "--dir", "none").err())
                .contains("none: no such directory");
        assertThat(run("restore", "target", "--dir", "data").err())
                .contains("target: no such directory");
        CommandLineResult nowhere = run("restore", "target");
        assertThat(nowhere.exitCode()).isEqualTo(2);
        assertThat(nowhere.err()).contains("--dir is required");
        assertThat(run("backup", "target", "--dir", "data").exitCode()).isZero();
        assertThat(run("restore", "target", "--dir", "data").err()).contains("data is not empty");
        assertThat(run("restore", "target", "--backup", "x", "--dir", "new").err())
                .contains("does not contain backup x");
    }

    @Test
    void noCreate_rejectsAnEmptyMountPoint() throws IOException {
        String[] backup = {"backup", "mount/shop", "--dir", "data", "--no-create"};
        assertThat(run("backup", "mount/shop", "--dir", "data").exitCode()).isZero();
        Path mount = home.resolve("mount");
        Path remote = Files.move(mount, home.resolve("remote"));
        Files.createDirectory(mount);

        CommandLineResult rejected = run(backup);

        assertThat(rejected.exitCode()).isOne();
        assertThat(rejected.err()).contains("mount the target");
        assertThat(mount).isEmptyDirectory();
        assertThat(run("backup", "mount", "--dir", "data", "--no-create").exitCode()).isOne();
        Files.delete(mount);
        Files.move(remote, mount);
        assertThat(run(backup).exitCode()).isZero();
    }
}
