package io.sierra.year;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.backup.BackupListener;
import io.sierra.backup.BackupTargetLocation;
import io.sierra.backup.continuous.ContinuousBackup;
import io.sierra.backup.continuous.ContinuousBackupOptions;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.config.HostAndPort;
import io.sierra.server.retention.RetentionOptions;
import io.sierra.server.testing.RealServer;
import io.sierra.storage.deadline.DeadlineOptions;
import io.sierra.tools.remote.Credentials;
import io.sierra.tools.remote.RemoteBackupSource;
import io.sierra.tools.remote.RemoteServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/** A continuous backup that keeps a week, as {@code backup --follow --keep-days} does. */
final class YearBackup {
    private static final BackupListener STRICT =
            new BackupListener() {
                @Override
                public void onIncomplete(String problem) {
                    throw new AssertionError(problem);
                }

                @Override
                public void onFileNotReused(String problem) {
                    throw new AssertionError(problem);
                }
            };

    private final Path home;
    private final ContinuousBackup backup;

    YearBackup(Path home, Plan plan, InstantSource clock) throws IOException {
        this.home = home;
        ContinuousBackupOptions options =
                new ContinuousBackupOptions(
                        Optional.of(Duration.ofDays(plan.weekDays())),
                        /* foldBytes= */ OptionalLong.empty(),
                        /* takesOver= */ false,
                        /* skipsChecksums= */ false);
        backup =
                new ContinuousBackup(
                        BackupTargetLocation.ofDirectory(home.resolve("backup")),
                        options,
                        clock,
                        _ -> {});
    }

    /** Adds a recovery point, and then checks, folds and prunes the target if that is due. */
    void advance(InetSocketAddress node) throws Exception {
        RemoteServer server =
                new RemoteServer(
                        new HostAndPort(node.getAddress().getHostAddress(), node.getPort()),
                        Credentials.of(/* user= */ null, Map.of()),
                        /* tls= */ null);
        Meter.onOtherThread(() -> {
            try (RemoteBackupSource source = new RemoteBackupSource(server)) {
                var _ =
                        backup.backUpNewEvents(
                                source.cut().store(), source.history(), source, STRICT);
                assertThat(backup.runMaintenance(Runnable::run, STRICT)).isTrue();
            }
        });
    }

    /** Verifies the day's share of the target's files, which the next fold would otherwise do. */
    void scrub() throws Exception {
        Meter.onOtherThread(
                () -> assertThat(backup.runMaintenance(Runnable::run, STRICT)).isTrue());
    }

    void restore() throws Exception {
        Meter.onOtherThread(() -> {
            CommandLineResult result =
                    CommandLineResult.of(home, "restore", "backup", "--dir", "restored", "--drill");
            assertThat(result.exitCode()).as(result.err()).isZero();
        });
    }

    /**
     * Starts a server on the restored store, which changes no event. It fires no deadlines, and its
     * clock is the system's, so that retention waits for a confirmation of the date.
     */
    RealServer startRestored() throws IOException {
        return RealServer.with(
                YearCluster.STORE,
                home.resolve("restored"),
                settings -> {
                    settings.deadlines = DeadlineOptions.DEFAULT.withEnabled(false);
                    settings.retention = RetentionOptions.DEFAULT;
                });
    }

    void deleteRestored() throws IOException {
        Directories.delete(home.resolve("restored"));
    }
}
