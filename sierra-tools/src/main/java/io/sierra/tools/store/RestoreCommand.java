package io.sierra.tools.store;

import static java.util.Objects.requireNonNull;

import io.sierra.backup.BackupManifest;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.BackupTargetLocation;
import io.sierra.backup.RecoveryPoints;
import io.sierra.backup.RestoreProblem;
import io.sierra.backup.restore.PostBackupDeletionPolicy;
import io.sierra.backup.restore.Restore;
import io.sierra.backup.restore.RestoreDirectory;
import io.sierra.backup.restore.RestoreResult;
import io.sierra.backup.restore.RestoreSettings;
import io.sierra.backup.restore.StandbyDataDirectory;
import io.sierra.backup.targets.BackupId;
import io.sierra.server.config.HostEnvironment;
import io.sierra.server.config.ServerConfig;
import io.sierra.server.config.SettingsException;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.BackupDirectoryLayout;
import io.sierra.tools.ProgressBar;
import io.sierra.tools.format.TimestampParser;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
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
            "The data directory must be empty, or hold an unfinished restore or a standby, whose"
                + " verified segments are reused. The command verifies the checksum of every file"
                + " and builds the indexes. If a base is corrupt, the command uses an older base"
                + " and its deltas.",
            "The command reads the settings of the server. With segment.codec, it compresses the"
                + " segments. With archive.directory, it moves the oldest segments to cold storage"
                + " while disk space is short."
        },
        exitCodeList = {
            "0:Success.",
            "1:The command failed, a partition is offline or ends early, or later erasures in a"
                    + " continuous backup are unreadable.",
            "2:Invalid usage."
        },
        footer = {
            "  sierradb restore s3://bucket/shop --to-time 2027-01-05T09:41Z --dir data",
            "  sierradb restore s3://bucket/shop --dir data --prepare",
            "  sierradb restore /mnt/backup --dir /var/lib/sierradb-new",
            "  sierradb restore /mnt/backup --backup 2026-11-21T17-13-01.042Z --dir copy --drill"
        })
final class RestoreCommand extends AbstractDataDirectoryCommand {

    private static final String CONSUMER_ADVICE =
            """
            Consumers that have read events newer than this backup need your attention:
              EFEED, EPREAD and EPSUB consumers stop with DIVERGED, and Java processors with
              DivergedException. Rebuild their read models.
              An EREAD or ESUB consumer that stores only a version can skip new events.
              Reset its checkpoint and rebuild its read model before you start it.\
            """;

    private static final String KEPT_SEQUENCES_ADVICE =
            """
            Consumers that have read events newer than this backup need your attention:
              EFEED consumers stop with DIVERGED, and Java processors with DivergedException.
              Rebuild their read models.
              With --keep-sequences, EPREAD, EPSUB, EREAD and ESUB consumers silently skip new events.
              Reset their checkpoints and rebuild their read models before you start them.\
            """;

    private static final String NEW_TARGET_ADVICE =
            """
            If this store replaces the original, start its server, and repeat the correct erasures.
            Then give each backup a new target, because a restore from an old target would erase
            the data again. Change the continuous backup, with its usual connection options, to:
                sierradb backup NEW_TARGET --address HOST:PORT --follow --keep-days 14
            Once the new targets have a backup, delete the old backups, which no erasure reaches.\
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
                        + " 2027-01-05T09:41Z or Unix milliseconds. Implies --undo-trims, unless"
                        + " you pass --as-it-was.")
    private @Nullable String toTime;

    @Option(
            names = "--backup",
            paramLabel = "ID",
            description =
                    "Backup to restore, as shown by backup --list. Default: the newest recovery"
                            + " point. A PARTIAL backup is skipped if an earlier backup has more"
                            + " events in any partition.")
    private @Nullable String backup;

    @Option(
            names = "--as-it-was",
            description =
                    "Also restore events that were erased or expired after the backup, and the"
                        + " users that were changed after it. By default, the command applies the"
                        + " erasures and deletions from later backups in TARGET, except for trims"
                        + " that rely on newer events or snapshots.")
    private boolean skipLaterDeletions;

    @Option(
            names = "--undo-trims",
            description =
                    "Also restore events that were trimmed or expired after the backup, but apply"
                            + " the later erasures.")
    private boolean undoTrims;

    @Option(
            names = "--keep-sequences",
            description =
                    "Continue the partition sequences without a jump, for a planned move that loses"
                        + " no event. By default, each partition skips at least 10^12 sequences, so"
                        + " that consumers which have read later events get DIVERGED.")
    private boolean keepsSequences;

    @Option(
            names = "--drill",
            description =
                    "Create a trial copy, which never writes to cold storage or to the backup"
                            + " targets of the original.")
    private boolean isDrill;

    @Option(
            names = "--salvage",
            description =
                    "If every usable backup has missing or corrupt segments, restore all other"
                            + " events. The affected partitions are offline until you run repair"
                            + " --accept-loss.")
    private boolean salvages;

    @Option(
            names = "--prepare",
            description =
                    "Create or update a standby: download and index the newest base, but create no"
                        + " store. A later restore into the same directory then adds only what is"
                        + " new.")
    private boolean prepares;

    @Option(
            names = "--metrics-file",
            paramLabel = "FILE",
            description =
                    "With --prepare, write the time of the last successful run to this file, for"
                            + " the textfile collector of the Prometheus node exporter.")
    private @Nullable Path metricsFile;

    RestoreCommand(HostEnvironment host) {
        super(host);
    }

    private Instant parseTime(String text) {
        try {
            if (TimestampParser.isNumber(text)) {
                return Instant.ofEpochMilli(TimestampParser.parseBound(text));
            }
            return Instant.ofEpochMilli(OffsetDateTime.parse(text).toInstant().toEpochMilli());
        } catch (IllegalArgumentException e) {
            throw wrongUsage("--to-time " + e.getMessage());
        } catch (DateTimeException | ArithmeticException _) {
            throw wrongUsage(
                    "--to-time must be a time with a zone, such as 2027-01-05T09:41Z or"
                            + " 2027-01-05T10:41:30+01:00, but is "
                            + text);
        }
    }

    @Override
    public Integer call() throws IOException, SettingsException {
        requireValidOptions();
        Optional<Instant> time = Optional.ofNullable(toTime).map(this::parseTime);
        ServerConfig config = serverConfig();
        config.settings().segment().codec().requireAvailable();
        if (prepares) {
            prepare(config.settings().directory(), settingsOf(config, isDrill));
            return 0;
        }
        try (BackupTargetLocation location = openTarget();
                BackupTarget backups = location.open()) {
            if (backup == null) {
                new RecoveryPoints(backups)
                        .skippedPartialBackupId(time)
                        .ifPresent(this::warnOfSkipped);
            }
            return restore(
                    backups,
                    request(backups, time, settingsOf(config, isDrill)),
                    config.settings().directory(),
                    time.isPresent() || location.hasContinuousBackup());
        }
    }

    private void warnOfSkipped(String partialId) {
        err().printf(
                        "sierradb: warning: skipping the newest backup, which is PARTIAL and may"
                                + " lack events of an earlier backup: to restore it anyway, pass"
                                + " --backup %s%n",
                        partialId);
    }

    private void requireValidOptions() {
        if (!hasDirOption()) {
            throw wrongUsage("--dir is required: specify the directory to restore into");
        }
        if (undoTrims && skipLaterDeletions) {
            throw wrongUsage(
                    "--undo-trims applies later erasures and --as-it-was does not: specify only"
                            + " one");
        }
        if (prepares
                && (toTime != null
                        || backup != null
                        || skipLaterDeletions
                        || undoTrims
                        || keepsSequences
                        || salvages)) {
            throw wrongUsage(
                    "--prepare always follows the newest base: pass --to-time, --backup,"
                        + " --as-it-was, --undo-trims, --keep-sequences and --salvage only when you"
                        + " promote the standby");
        }
        if (metricsFile != null && !prepares) {
            throw wrongUsage(
                    "--metrics-file reports on a standby: add --prepare, or omit --metrics-file");
        }
    }

    private BackupTargetLocation openTarget() throws IOException {
        return BackupTargetArgument.openPatiently(
                requireNonNull(target), this::inWorkingDirectory, err());
    }

    private BackupProgress startProgress() {
        BackupProgress progress =
                new BackupProgress(
                        err(),
                        progress(ProgressBar.Unit.BYTES).withLogLines(),
                        ReadThrottle.UNLIMITED);
        progress.setPasses(2); // one to copy, and one to index
        return progress;
    }

    private void prepare(Path directory, RestoreSettings settings) throws IOException {
        StandbyRestoreMetricsFile metrics =
                metricsFile == null
                        ? null
                        : new StandbyRestoreMetricsFile(inWorkingDirectory(metricsFile), directory);
        if (metrics != null) {
            metrics.createIfMissing();
        }
        try (BackupTargetLocation location = openTarget();
                BackupTarget backups = location.open();
                Device device = RestoreDirectory.open(directory);
                BackupProgress progress = startProgress()) {
            new RecoveryPoints(backups)
                    .skippedPartialBackupId(Optional.empty())
                    .ifPresent(this::warnOfSkipped);
            StandbyDataDirectory.Status status =
                    new StandbyDataDirectory(backups, device, settings, progress)
                            .prepare(Instant.now());
            StandbyRestoreReport.print(status, directory, progress.end(), out());
            if (metrics != null) {
                metrics.write(Instant.now(), status.recoveryPoint(), status.deltaBytes());
            }
        }
    }

    private Restore.Request request(
            BackupTarget backups, Optional<Instant> time, RestoreSettings settings)
            throws IOException {
        Instant until = time.orElse(Instant.ofEpochMilli(backup == null ? Long.MAX_VALUE : 0));
        if (backup != null && (time.isPresent() || !backups.ids().contains(backup))) {
            String end = backups.manifest(Optional.of(backup)).finishedAt();
            if (time.isPresent() && Instant.parse(end).isAfter(until)) {
                throw wrongUsage("--to-time must not be before the end of --backup, " + end);
            }
        }
        PostBackupDeletionPolicy applied =
                undoTrims || time.isPresent()
                        ? PostBackupDeletionPolicy.ERASURES
                        : PostBackupDeletionPolicy.ALL;
        return new Restore.Request(
                backup == null ? new RecoveryPoints(backups).baseBackupIdFor(time) : backup,
                until,
                skipLaterDeletions ? PostBackupDeletionPolicy.NONE : applied,
                salvages,
                keepsSequences ? settings.withoutSequenceJumps() : settings);
    }

    private int restore(
            BackupTarget backups, Restore.Request request, Path directory, boolean isByTime)
            throws IOException {
        PrintWriter out = out();
        RestoreReport report = report(directory, isByTime);
        Optional<Instant> newest =
                toTime != null || backup != null
                        ? new RecoveryPoints(backups).newestTime()
                        : Optional.empty();
        List<RestoreProblem> problems = new ArrayList<>();
        if (toTime != null) {
            newest.flatMap(RecoveryPoints::describeClockSkew)
                    .map(RestoreProblem.FutureRecoveryPoint::new)
                    .ifPresent(problems::add);
        }
        RestoreResult result;
        int exitCode;
        try (Device device = RestoreDirectory.open(directory);
                BackupProgress progress = startProgress()) {
            progress.listSkippedIn(directory.resolve(BackupDirectoryLayout.SKIPPED_DELETIONS));
            Restore.Outcome outcome = new Restore(backups, request, device, progress).run();
            problems.addAll(0, outcome.problems());
            result = outcome.restored();
            if (result == null) {
                throw report.failure(problems);
            }
            BackupManifest manifest = result.manifest();
            double seconds = progress.end();
            printNotes(result, newest);
            exitCode = report.print(problems, err());
            progress.printDeletions(out);
            if (isByTime) {
                out.println("recovery point " + manifest.finishedAt());
            }
            out.printf(
                    "restored backup %s to %s: %,d events, %,d bytes in %.1f s%n",
                    outcome.startId(), directory, result.events(), manifest.lengthBytes(), seconds);
        }
        if (result.hasDeadlineRecords() && result.isPromotion()) {
            PendingDeadlineReport.printWithoutCount(result.heldDeadlines(), out);
        } else if (result.hasDeadlineRecords()) {
            PendingDeadlineReport.print(
                    directory, result.manifest().store(), result.heldDeadlines(), out);
        }
        RevokedUserReport.print(result.users(), out);
        if (!isDrill && skipLaterDeletions) {
            out.println(NEW_TARGET_ADVICE);
        } else if (!isDrill) {
            boolean isContinuous = BackupId.isBase(result.manifest().id());
            out.println(
                    backupAdvice(
                            isContinuous ? ShellQuoting.of(requireNonNull(target)) : "TARGET"));
        }
        RootOwnershipWarning.print(directory, out);
        result.coldDirectory().ifPresent(cold -> RootOwnershipWarning.print(Path.of(cold), out));
        out.println(keepsSequences ? KEPT_SEQUENCES_ADVICE : CONSUMER_ADVICE);
        return exitCode;
    }

    private static String backupAdvice(String continuousTarget) {
        return """
        If this store replaces the original, start its server, and then resume each backup:
          A continuous backup needs one takeover, with its usual connection options:
            sierradb backup %s --address HOST:PORT --take-over
          Single backups (--dir or --address) need an empty target, unless you have restored
            the newest --dir backup of their target. Move the old backups away, run the
            scheduled command once, and then delete the old backups, which no erasure reaches.\
        """
                .formatted(continuousTarget);
    }

    private RestoreReport report(Path directory, boolean isByTime) {
        return new RestoreReport(
                requireNonNull(target),
                directory,
                (backup == null ? "" : " --backup " + ShellQuoting.of(backup))
                        + (toTime == null ? "" : " --to-time " + toTime),
                (skipLaterDeletions ? " --as-it-was" : undoTrims ? " --undo-trims" : "")
                        + (keepsSequences ? " --keep-sequences" : "")
                        + (isDrill ? " --drill" : "")
                        + settingsOptions(),
                salvages,
                /* needsAllTombstones= */ isByTime && !skipLaterDeletions);
    }

    private void printNotes(RestoreResult result, Optional<Instant> newest) {
        BackupManifest restored = result.manifest();
        result.coldDirectory()
                .ifPresent(cold ->
                        out().println("the oldest segments are in cold storage, in " + cold));
        BackupProgress.printConsistencyNote(restored, out());
        if (result.isPartial()) {
            MissingPartitionsWarning.printForPartialBackup(restored, err());
        } else {
            MissingPartitionsWarning.printForBackup(restored.store(), err());
        }
        if (toTime == null
                && newest.filter(Instant.parse(restored.finishedAt())::isBefore).isPresent()) {
            err().printf(
                            "note: --backup restores no deltas; without that option, the command"
                                    + " restores the newest recovery point, %s%n",
                            newest.get());
        }
    }
}
