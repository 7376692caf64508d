package io.sierra.tools.store;

import io.sierra.backup.BackupTarget;
import io.sierra.backup.BackupTargetLocation;
import io.sierra.backup.repair.RepairExecutor;
import io.sierra.backup.repair.RepairPlan;
import io.sierra.backup.repair.RepairPlanner;
import io.sierra.backup.repair.RepairReport;
import io.sierra.backup.repair.StoreMetadataPatcher;
import io.sierra.server.config.HostEnvironment;
import io.sierra.server.config.ServerConfig;
import io.sierra.server.config.SettingsException;
import io.sierra.server.text.ControlCharacters;
import io.sierra.storage.check.StoreCheck;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.meta.CloneId;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.meta.HistoryIdFile;
import io.sierra.tools.CommandFailedException;
import io.sierra.tools.ProgressBar;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code sierradb repair}: restores the corrupt parts of a store from its backups. */
@Command(
        name = "repair",
        description = {
            "Repair a corrupt store.",
            "Stop the server first. The command restores corrupt or missing data from a backup,"
                    + " rebuilds corrupt indexes and brings repaired partitions back online.",
            "Without --yes, the command is a dry run: it prints what it would do and which data"
                + " would be lost. Replaced data is kept in a directory named repair-TIME next to"
                + " the data, until the server runs on a store that has erasures. You can interrupt"
                + " the command and run it again.",
            "The command reads the settings of the server. While disk space is short, it compresses"
                    + " segments (segment.codec), and moves the oldest segments to cold storage"
                    + " (archive.directory)."
        },
        exitCodeList = {
            "0:No corruption remains.",
            "1:Corruption remains, or the command failed.",
            "2:Invalid usage."
        },
        footer = {
            "  sierradb repair --from /mnt/backup --dir /var/lib/sierradb",
            "  sierradb repair --from /mnt/backup --dir /var/lib/sierradb --yes",
            "  sierradb repair --accept-loss --dir /var/lib/sierradb"
        })
final class RepairCommand extends AbstractDataDirectoryCommand {
    @Option(
            names = "--from",
            paramLabel = "TARGET",
            description =
                    "Directory or s3:// URL that holds the backups. Without this option, the"
                            + " command cannot restore lost data.")
    private @Nullable String target;

    @Option(
            names = "--accept-loss",
            description =
                    "Permanently discard corrupt data that no backup contains, so that the server"
                            + " can serve the remaining data.")
    private boolean acceptLoss;

    @Option(names = "--yes", description = "Apply the repair instead of only printing the plan.")
    private boolean yes;

    RepairCommand(HostEnvironment host) {
        super(host);
    }

    @Override
    public Integer call() throws IOException, SettingsException {
        ServerConfig config = serverConfig();
        Path directory = config.settings().directory();
        try (BackupTargetLocation location =
                        target == null
                                ? null
                                : BackupTargetArgument.openPatiently(
                                        target, this::inWorkingDirectory, err());
                BackupTarget backups = location == null ? null : location.open();
                StoreFiles store =
                        StoreMetadataPatcher.open(directory, Optional.ofNullable(backups))) {
            lock(store);
            RepairPlan plan = plan(store, Optional.ofNullable(backups));
            List<String> lines =
                    new ArrayList<>(
                            new RepairReport(store, plan)
                                    .lines().stream().map(ControlCharacters::escape).toList());
            if (location != null
                    && backups != null
                    && !(plan.lost().isEmpty() && plan.accepted().isEmpty())
                    && mayHoldMore(location, backups, store)) {
                if (acceptLoss) {
                    throw new CommandFailedException(
                            restoreAdvice(directory)
                                    + "\n"
                                    + "to discard the corrupt data instead, run --accept-loss"
                                    + " without --from");
                }
                lines.set(lines.size() - 1, restoreAdvice(directory)); // instead of --accept-loss
            }
            if (plan.isEmpty() && plan.lost().isEmpty()) {
                out().println("there is nothing to repair");
                plan.problems()
                        .forEach(problem ->
                                out().println("note: " + ControlCharacters.escape(problem)));
                return 0;
            }
            if (plan.isEmpty() || !yes) {
                out().println(
                                plan.isEmpty()
                                        ? "none of the following can be repaired:"
                                        : "repair plan (add --yes to apply it):");
                lines.forEach(out()::println);
                out().println("nothing was changed");
                return 1;
            }
            lines.forEach(out()::println);
            if (!plan.accepted().isEmpty()) {
                try (Device device = FileDevice.open(directory)) {
                    HistoryIdFile.LOSS.create(device);
                }
            }
            String savedFilesDirectory = apply(store, plan, config);
            out().println(
                            "the replaced files were saved in "
                                    + store.describe(savedFilesDirectory));
            if (store.metadata().features().contains(FormatFeatures.ERASURES)) {
                out().println(
                                "the server deletes the saved segments when it starts, because"
                                        + " they may hold erased events");
            }
        }
        return verify(directory);
    }

    /** Returns the directory with the replaced files. */
    private String apply(StoreFiles store, RepairPlan plan, ServerConfig config)
            throws IOException {
        try (BackupProgress progress =
                new BackupProgress(
                        err(), progress(ProgressBar.Unit.BYTES), ReadThrottle.UNLIMITED)) {
            progress.onBytesPlanned(RepairExecutor.plannedBytes(store, plan));
            // A drill is recognized by the mark in its data directory.
            String saved =
                    RepairExecutor.execute(
                            store,
                            plan,
                            Instant.now(),
                            settingsOf(config, /* isDrill= */ false),
                            progress);
            var _ = progress.end();
            return saved;
        }
    }

    /** Returns true if a target may have events that a repair cannot use. */
    private static boolean mayHoldMore(
            BackupTargetLocation location, BackupTarget backups, StoreFiles store)
            throws IOException {
        return location.hasContinuousBackup()
                || !CloneId.matches(store.device(), backups.device())
                || backups.readContents().readable().stream()
                        .anyMatch(backup -> !backup.storeId().equals(store.metadata().storeId()));
    }

    private String restoreAdvice(Path directory) {
        return
"""
repair cannot use the backups in %s, because they were made with --address, or of another store; they may still contain the corrupt events. If they are backups of this store:
1. Do not delete %s, and do not accept its loss.
2. Stop all writers, start the server, and run your backup with --address once more, which stores the new events of all readable partitions.
3. Restore into a new directory:
  sierradb restore %1$s%s --dir %s
4. If a partition ends early, its newer events exist only in the old directory, where 'sierradb dump' prints them.\
"""
                .formatted(
                        ShellQuoting.of(Objects.requireNonNull(target)),
                        directory,
                        settingsOptions(),
                        ShellQuoting.of(directory + "-restored"));
    }

    private RepairPlan plan(StoreFiles store, Optional<BackupTarget> backups) throws IOException {
        Optional<Instant> acceptLossAt = acceptLoss ? Optional.of(Instant.now()) : Optional.empty();
        long plannedBytes = RepairPlanner.plannedBytes(store);
        ReadProgressBar progress = new ReadProgressBar(progress(ProgressBar.Unit.BYTES));
        progress.addPlannedBytes(plannedBytes);
        RepairPlan plan = RepairPlanner.plan(store, backups, acceptLossAt, progress);
        progress.end();
        return plan;
    }

    private int verify(Path directory) throws IOException {
        try (StoreFiles store = StoreFiles.open(directory)) {
            long planned = StoreCheck.bytesToVerify(store);
            IntegrityCheckReport report =
                    new IntegrityCheckReport(
                            out(),
                            progress(ProgressBar.Unit.BYTES),
                            false,
                            planned,
                            ReadThrottle.UNLIMITED);
            return report.end(
                    new StoreCheck(store, report).verify(StoreCheck.defaultThreadCount()));
        }
    }
}
