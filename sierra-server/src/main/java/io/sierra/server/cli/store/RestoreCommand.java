package io.sierra.server.cli.store;

import static java.util.Objects.requireNonNull;

import io.sierra.server.cli.tool.Progress;
import io.sierra.server.config.Host;
import io.sierra.server.config.SettingsException;
import io.sierra.storage.archive.internal.RestoreDrillGuard;
import io.sierra.storage.backup.BackupManifest;
import io.sierra.storage.backup.BackupTarget;
import io.sierra.storage.backup.FallbackRestore;
import io.sierra.storage.backup.RecoveryPoints;
import io.sierra.storage.backup.Restore;
import io.sierra.storage.backup.TargetLocation;
import io.sierra.storage.backup.internal.BackupDirectoryLayout;
import io.sierra.storage.backup.internal.IdFile;
import io.sierra.storage.backup.internal.LaterDeletions;
import io.sierra.storage.check.EarlyEndMarker;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code sierradb restore}: creates a store from a backup. */
@Command(
        name = "restore",
        description = {
            "Create a store from a backup.",
            "The data directory must be empty, or hold an unfinished restore, whose verified"
                + " segments are reused. The command verifies the checksum of every file and builds"
                + " the indexes. If a base is corrupt, the command uses an older base and its"
                + " deltas."
        },
        exitCodeList = {
            "0:Success.",
            "1:The command failed, a partition is offline or ends early, or later erasures in a"
                    + " continuous backup are unreadable.",
            "2:Invalid usage."
        },
        footer = {
            "  sierradb restore s3://bucket/shop --to-time 2027-01-05T09:41Z --dir data",
            "  sierradb restore /mnt/backup --dir /var/lib/sierradb-new",
            "  sierradb restore /mnt/backup --backup 2026-11-21T17-13-01.042Z --dir /tmp/drill"
        })
final class RestoreCommand extends StoreCommand {

    private static final String CONSUMER_ADVICE =
            """
            Consumers that have read events newer than this backup need your attention:
              EFEED consumers stop with DIVERGED, and Java processors with DivergedException.
                Rebuild their read models.
              EPREAD and EPSUB consumers with their own checkpoints silently skip new events.
                Reset their checkpoints and rebuild their read models before you start them.\
            """;

    @Parameters(
            paramLabel = "TARGET",
            description = "Directory or s3://BUCKET/PREFIX that holds the backups.")
    private @Nullable String target;

    @Option(
            names = "--to-time",
            paramLabel = "TIME",
            description =
                    "Restore the last recovery point at or before this time, for example"
                        + " 2027-01-05T09:41Z. Implies --undo-trims, unless you pass --as-it-was.")
    private @Nullable String toTime;

    @Option(
            names = "--backup",
            paramLabel = "ID",
            description =
                    "Backup to restore, as shown by backup --list. Default: the newest recovery"
                            + " point.")
    private @Nullable String backup;

    @Option(
            names = "--as-it-was",
            description =
                    "Also restore events that were erased or expired after the backup. By default,"
                        + " the command applies the erasures and deletions from later backups in"
                        + " TARGET, except for trims that rely on newer events or snapshots.")
    private boolean skipLaterDeletions;

    @Option(
            names = "--undo-trims",
            description =
                    "Also restore events that were trimmed or expired after the backup, but apply"
                            + " the later erasures.")
    private boolean undoTrims;

    @Option(
            names = "--drill",
            description = "Create a trial copy, whose server never writes to cold storage.")
    private boolean isDrill;

    @Option(
            names = "--salvage",
            description =
                    "If every usable backup has missing or corrupt segments, restore all other"
                            + " events. The affected partitions are offline until you run repair"
                            + " --accept-loss.")
    private boolean salvages;

    RestoreCommand(Host host) {
        super(host);
    }

    private Instant parseTime(String text) {
        try {
            return Instant.ofEpochMilli(OffsetDateTime.parse(text).toInstant().toEpochMilli());
        } catch (DateTimeException | ArithmeticException _) {
            throw wrongUsage(
                    "--to-time must be a time with a zone, such as 2027-01-05T09:41Z or"
                            + " 2027-01-05T10:41:30+01:00, but is "
                            + text);
        }
    }

    @Override
    public Integer call() throws IOException, SettingsException {
        if (!hasDirOption()) {
            throw wrongUsage("--dir is required: specify the directory to restore into");
        }
        if (undoTrims && skipLaterDeletions) {
            throw wrongUsage(
                    "--undo-trims applies later erasures and --as-it-was does not: specify only"
                            + " one");
        }
        LaterDeletions deletions =
                skipLaterDeletions
                        ? LaterDeletions.NONE
                        : undoTrims || toTime != null
                                ? LaterDeletions.ERASURES
                                : LaterDeletions.ALL;
        PrintWriter out = out();
        PrintWriter err = err();
        Optional<Instant> time = Optional.ofNullable(toTime).map(this::parseTime);
        Instant until = time.orElse(Instant.ofEpochMilli(backup == null ? Long.MAX_VALUE : 0));
        try (TargetLocation location =
                        TargetArgument.openPatiently(
                                requireNonNull(target), this::inWorkingDirectory, err);
                BackupTarget backups = location.open()) {
            RecoveryPoints points = new RecoveryPoints(backups);
            String startId = backup == null ? points.startIdOf(time) : backup;
            if (backup != null && (time.isPresent() || !backups.ids().contains(backup))) {
                String end = backups.manifest(Optional.of(backup)).finishedAt();
                if (time.isPresent() && Instant.parse(end).isAfter(until)) {
                    throw wrongUsage("--to-time must not be before the end of --backup, " + end);
                }
            }
            boolean isByTime = time.isPresent() || location.isContinuous();
            BackupManifest manifest;
            Path directory = dataDirectory();
            boolean isIntact;
            try (Device device = FallbackRestore.open(directory);
                    BackupProgress progress =
                            new BackupProgress(
                                    err, progress(Progress.Unit.BYTES), ReadThrottle.UNLIMITED)) {
                progress.listSkippedIn(directory.resolve(BackupDirectoryLayout.SKIPPED_DELETIONS));
                Optional<Instant> newest =
                        time.isPresent() || backup != null ? points.newest() : Optional.empty();
                if (time.isPresent()) {
                    newest.flatMap(RecoveryPoints::clockProblem).ifPresent(progress::incomplete);
                }
                FallbackRestore.Outcome outcome =
                        new FallbackRestore(
                                        backups,
                                        new FallbackRestore.Request(
                                                startId, until, deletions, salvages),
                                        device,
                                        progress)
                                .run(new Variants(directory));
                Restore.Result restored = outcome.result();
                manifest = restored.manifest();
                Map<Integer, String> offlineReasons = restored.offlineReasons();
                IdFile.HISTORY.create(device);
                if (isDrill) {
                    RestoreDrillGuard.mark(device);
                }
                double seconds = progress.end();
                BackupProgress.printConsistencyNote(manifest, out);
                if (backups.isPartial(manifest)) {
                    PartialStoreWarning.printForPartialBackup(manifest, err);
                } else {
                    PartialStoreWarning.printForBackup(manifest.store(), err);
                }
                manifest.damages().forEach(reason -> err.println("corrupt: " + reason));
                offlineReasons.forEach((partition, reason) ->
                        err.printf("partition %d is offline: %s%n", partition, reason));
                if (salvages && !manifest.damages().isEmpty()) {
                    err.println(
                            "to list the lost events, run this command, and add --yes to bring"
                                    + " their partitions online without them:\n"
                                    + "  sierradb repair --accept-loss --dir "
                                    + ShellWord.of(directory));
                }
                points.unknownLagIn(manifest).ifPresent(progress::incomplete);
                for (int id : points.laggingIn(manifest)) {
                    EarlyEndMarker.create(device, id);
                    long end =
                            manifest.partitions().stream()
                                    .filter(partition -> partition.partitionId() == id)
                                    .mapToLong(BackupManifest.PartitionEnd::events)
                                    .sum();
                    progress.incomplete(
                            "partition %d ends early: the backup could not read its events from sequence %d on"
                                    .formatted(id, end));
                }
                points.optionForMoreThan(manifest)
                        .map(new Variants(Path.of(directory + "-earlier"))::selecting)
                        .ifPresent(command ->
                                progress.warning(
                                        "an earlier recovery point has more events of a partition"
                                                + " that ends early, but lacks the newer events of"
                                                + " the other partitions; to restore it, run:\n  "
                                                + command));
                if (!skipLaterDeletions) {
                    for (int id : points.laggingInNewest()) {
                        progress.incomplete(
                                "later erasures in partition %d may be missing, because the newest backup could not read all of that partition: repeat those erasures"
                                        .formatted(id));
                    }
                }
                if (time.isEmpty()
                        && newest.filter(Instant.parse(manifest.finishedAt())::isBefore)
                                .isPresent()) {
                    err.printf(
                            "note: --backup restores no deltas; without that option, the command"
                                    + " restores the newest recovery point, %s%n",
                            newest.get());
                }
                err.flush();
                progress.printDeletions(out);
                if (isByTime) {
                    out.println("recovery point " + manifest.finishedAt());
                }
                out.printf(
                        "restored backup %s to %s: %,d events, %,d bytes in %.1f s%n",
                        outcome.startId(),
                        directory,
                        manifest.events(),
                        manifest.lengthBytes(),
                        seconds);
                out.flush();
                isIntact =
                        !progress.isIncomplete()
                                && offlineReasons.isEmpty()
                                && manifest.damages().isEmpty();
                // Damage to later backups may have hidden an erasure.
                isIntact &= !isByTime || skipLaterDeletions || progress.corruptionCount() == 0;
            }
            DeadlineReport.print(directory, manifest.store(), out);
            out.println(CONSUMER_ADVICE);
            out.flush();
            return isIntact ? 0 : 1;
        }
    }

    /** Formats this command with other options, for the advice after a failure. */
    private final class Variants implements FallbackRestore.Advice {
        private final Path directory;

        Variants(Path directory) {
            this.directory = directory;
        }

        @Override
        public String selecting(String options) {
            return command(" " + options + (salvages ? " --salvage" : ""));
        }

        @Override
        public String salvaging() {
            return command(
                    (backup == null ? "" : " --backup " + ShellWord.of(backup))
                            + (toTime == null ? "" : " --to-time " + toTime)
                            + " --salvage");
        }

        private String command(String options) {
            return "sierradb restore "
                    + ShellWord.of(requireNonNull(target))
                    + options
                    + (skipLaterDeletions ? " --as-it-was" : undoTrims ? " --undo-trims" : "")
                    + (isDrill ? " --drill" : "")
                    + " --dir "
                    + ShellWord.of(directory);
        }
    }
}
