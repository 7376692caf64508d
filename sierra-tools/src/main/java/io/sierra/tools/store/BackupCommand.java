package io.sierra.tools.store;

import static java.util.Objects.requireNonNull;

import io.sierra.backup.Backup;
import io.sierra.backup.BackupEventCounter;
import io.sierra.backup.BackupManifest;
import io.sierra.backup.BackupPruner;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.BackupTargetLocation;
import io.sierra.backup.CommitKnowledge;
import io.sierra.backup.DivergedStoreException;
import io.sierra.backup.EventBackup;
import io.sierra.backup.continuous.ContinuousBackup;
import io.sierra.server.config.HostAndPort;
import io.sierra.server.config.HostEnvironment;
import io.sierra.server.config.SettingsException;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.FileAccess;
import io.sierra.storage.io.MissingMountDetector;
import io.sierra.storage.meta.BackupKind;
import io.sierra.storage.meta.BackupTimestampFiles;
import io.sierra.tools.CommandFailedException;
import io.sierra.tools.ProgressBar;
import io.sierra.tools.remote.RemoteBackupSource;
import io.sierra.tools.remote.RemoteServer;
import io.sierra.tools.remote.ServerAddressConverter;
import io.sierra.tools.remote.ServerConnectionOptions;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code sierradb backup}: backs up a live or stopped store, from files or over the network. */
@Command(
        name = "backup",
        description = {
            "Back up a store, even while a server is running.",
            "The backup contains every event that was acknowledged before the backup started. With"
                + " --address, the command backs up a running server or its whole cluster over the"
                + " network.",
            "With --dir, the backup of a cluster node is marked PARTIAL unless the node is running"
                    + " and confirms that it has all these events.",
            "One target holds any number of backups of one store. Backups are"
                    + " incremental: segments that are already in the target are not copied again."
        },
        exitCodeList = {
            "0:Success.",
            "1:The command failed, found corruption or could not read a partition. In the last two"
                    + " cases, the backup contains all readable data.",
            "2:Invalid usage."
        },
        footer = {
            "  sierradb backup s3://bucket/shop --address db:9090 --follow --keep-days 14",
            "  sierradb backup /mnt/backup --dir /var/lib/sierradb",
            "  sierradb backup /mnt/backup --keep 14 --bytes-per-second 50MB",
            "  sierradb backup /mnt/cluster-backup --address 10.0.0.1:9090",
            "  sierradb backup --list /mnt/backup",
            "  sierradb backup --verify /mnt/backup"
        })
final class BackupCommand extends AbstractDataDirectoryCommand {
    @Parameters(
            paramLabel = "TARGET",
            description =
                    "Directory or s3://BUCKET/PREFIX that holds the backups. The command creates a"
                            + " directory if necessary, but no bucket.")
    private @Nullable String target;

    @Option(
            names = "--list",
            description = "List the backups in TARGET instead of creating a backup.")
    private boolean list;

    @Option(
            names = "--verify",
            description = "Check every file of the backups in TARGET instead of creating a backup.")
    private boolean verify;

    @Option(
            names = "--skip-checksums",
            description =
                    "Check only the length of the files that the backup reuses, instead of reading"
                            + " them. Run --verify regularly if you use this option.")
    private boolean skipChecksums;

    @Option(
            names = "--no-create",
            description = "Fail instead of creating TARGET, for example on an empty mount point.")
    private boolean requiresTarget;

    @Option(
            names = "--keep",
            paramLabel = "N",
            description =
                    "After the backup, delete all but the newest N backups and the files that only"
                        + " the deleted backups need. If the backup finds corruption, nothing is"
                        + " deleted. A PARTIAL backup replaces no backup that has more events in"
                        + " any partition.")
    private @Nullable Integer keep;

    @Option(
            names = "--bytes-per-second",
            paramLabel = "SIZE",
            converter = ByteSizeConverter.class,
            description = "Maximum read rate, for example 50MB. Default: unlimited.")
    private long bytesPerSecond = ReadThrottle.UNLIMITED;

    @Option(
            names = "--address",
            paramLabel = "HOST:PORT",
            converter = ServerAddressConverter.class,
            description =
                    "Read from this server instead of a data directory. In a cluster, use any"
                            + " node.")
    private @Nullable HostAndPort address;

    @Option(
            names = "--staging-dir",
            paramLabel = "PATH",
            description =
                    "Directory in which segments are assembled before an upload to S3. Default: the"
                            + " temporary directory.")
    private @Nullable Path staging;

    @Mixin private ContinuousBackupArguments continuous = new ContinuousBackupArguments();

    @Mixin private ServerConnectionOptions options = new ServerConnectionOptions();

    BackupCommand(HostEnvironment host) {
        super(host);
    }

    @Override
    public Integer call() throws IOException, SettingsException {
        useLocalDataOwner();
        if (verify && (keep != null || address != null || hasDirOption() || skipChecksums)) {
            throw wrongUsage(
                    "--verify checks existing backups, and cannot be combined with --dir,"
                            + " --address, --keep or --skip-checksums");
        }
        if (keep != null && (list || keep < 1)) {
            throw wrongUsage("--keep must be at least 1 and cannot be combined with --list");
        }
        if (address == null ? options.areUsed() : list || hasDirOption()) {
            throw wrongUsage(
                    "--address cannot be combined with --dir or --list; --user and --tls require"
                            + " --address");
        }
        continuous.validate(address != null, this::wrongUsage);
        try (BackupTargetLocation location =
                BackupTargetArgument.open(
                        requireNonNull(target), this::inWorkingDirectory, staging)) {
            if (list || verify) {
                try (BackupTarget backups = location.open()) {
                    return BackupListing.print(backups, verify, out(), err());
                }
            }
            requireExpectedTarget(location);
            requireRetention(location);
            return address == null
                    ? backUpFiles(location)
                    : backUpEvents(options.at(address), location);
        }
    }

    /** Keeps a backup from starting over in the empty mount point of its target. */
    private void requireExpectedTarget(BackupTargetLocation location) throws IOException {
        Optional<Path> directory = location.directory();
        if (directory.isPresent() && location.isNew()) {
            MissingMountDetector.SYSTEM.requireMounted(directory.get());
        }
        if (requiresTarget && location.isNew()) {
            throw new CommandFailedException(
                    location
                            + " has no backups: mount the target, or omit --no-create to start a"
                            + " new target");
        }
    }

    /** No default is safe: pruning deletes recovery points, and keeping them keeps erased data. */
    private void requireRetention(BackupTargetLocation location) throws IOException {
        if (continuous.follows && continuous.keepDays == null && !location.hasBackups()) {
            throw wrongUsage(
                    "--follow requires --keep-days for a new target, because erased data stays in"
                            + " the backup for that long: add --keep-days 14, for example, or"
                            + " --keep-days forever");
        }
    }

    private int backUpFiles(BackupTargetLocation location) throws IOException, SettingsException {
        Path directory = dataDirectory();
        try (StoreFiles store = StoreFiles.open(directory)) {
            new BackupOverwriteGuard(
                            location,
                            BackupKind.DIR,
                            /* takesOver= */ false,
                            /* isConfirmed= */ false,
                            err())
                    .admit(store);

            if (location.hasContinuousBackup()) {
                throw new CommandFailedException(
                        location
                                + " holds a continuous backup: use --address, or a separate target"
                                + " for --dir");
            }
            BackupMethodValidator.checkForFiles(location, store);
            return runBackup(
                    location,
                    store.metadata().storeId(),
                    (backups, progress) -> copyFiles(store, directory, backups, progress),
                    () -> recordBackupTime(directory));
        }
    }

    private Backup.Result copyFiles(
            StoreFiles store, Path directory, BackupTarget backups, BackupProgress progress)
            throws IOException {
        CommitKnowledge commits = CommitKnowledgeResolver.resolve(store, directory);
        if (commits instanceof CommitKnowledge.UnconfirmedNode(String reason)) {
            progress.onWarning(
                    "warning: the backup is PARTIAL, and may lack acknowledged events, because "
                            + reason
                            + ". Use `sierradb backup --address` to back up the whole cluster");
        }
        return Backup.create(store, commits, backups, progress, InstantSource.system());
    }

    /** Records the time of the backup for the server. Needs write permission on the store. */
    private void recordBackupTime(Path directory) {
        try {
            new BackupTimestampFiles(directory).recordSuccess(BackupKind.DIR, Instant.now());
        } catch (IOException e) {
            err().printf(
                            "sierradb: warning: the backup is complete, but is not reported to"
                                + " monitoring, which needs write permission and free space in %s:"
                                + " %s%n",
                            directory, e.getMessage());
        }
    }

    private int backUpEvents(RemoteServer server, BackupTargetLocation location)
            throws IOException {
        try (RemoteBackupSource source = new RemoteBackupSource(server)) {
            RemoteBackupSource.Cut cut = source.cut();
            boolean isContinuous = location.hasContinuousBackup();
            if (!isContinuous) {
                BackupMethodValidator.checkForEvents(
                        location, cut.store().storeId(), source.history());
            }
            BackupKind kind = continuous.startsLog() ? BackupKind.CONTINUOUS : BackupKind.ADDRESS;
            BackupOverwriteGuard guard =
                    new BackupOverwriteGuard(
                            location, kind, continuous.takesOver, continuous.isConfirmed, err());
            guard.admit(source);
            if (isContinuous || continuous.startsLog()) {
                return backUpContinuously(server, source, location, guard);
            }
            if (continuous.keepDays != null) {
                throw wrongUsage(
                        "--keep-days requires --follow, or a target that --follow has started");
            }
            return runBackup(
                    location,
                    cut.store().storeId(),
                    (backups, progress) ->
                            EventBackup.create(
                                    cut.store(),
                                    new EventBackup.Cut(
                                            cut.store().features(),
                                            cut.ends(),
                                            cut.isOfOneInstant()),
                                    source,
                                    backups,
                                    progress,
                                    InstantSource.system()),
                    source::noteCompleted);
        }
    }

    private int backUpContinuously(
            RemoteServer server,
            RemoteBackupSource source,
            BackupTargetLocation location,
            BackupOverwriteGuard guard)
            throws IOException {
        if (keep != null) {
            throw wrongUsage("--keep does not apply to a continuous backup: use --keep-days");
        }
        location.directory().ifPresent(FileAccess::restrictAccessToContents); // deltas need no lock
        ContinuousBackup backup =
                new ContinuousBackup(
                        location,
                        continuous.options(skipChecksums),
                        InstantSource.system(),
                        line -> out().printf("%s%n", line));
        try (ContinuousBackupRunner follower =
                new ContinuousBackupRunner(
                        server,
                        source,
                        backup,
                        guard,
                        () ->
                                new BackupProgress(
                                        err(), progress(ProgressBar.Unit.BYTES), bytesPerSecond),
                        out(),
                        err())) {
            if (continuous.follows) {
                follower.follow(continuous.interval());
            } else if (!follower.runOnce(
                    continuous.takesOver ? continuous.interval() : Duration.ZERO)) {
                return 1;
            }
        } catch (DivergedStoreException e) {
            throw new CommandFailedException(guard.explain(e), e);
        } catch (UnsupportedOperationException e) {
            throw new CommandFailedException(String.valueOf(e.getMessage()), e);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
        return 0;
    }

    private interface BackupAction {
        Backup.Result run(BackupTarget backups, BackupProgress progress) throws IOException;
    }

    /** Runs the backup, and once more if it can prune a full target. */
    private int runBackup(
            BackupTargetLocation location, UUID storeId, BackupAction action, Runnable onCompleted)
            throws IOException {
        try {
            return attempt(location, storeId, action, onCompleted);
        } catch (IOException e) {
            if (keep == null || !BackupTarget.isDiskFullMessage(e.getMessage())) {
                throw e;
            }
            List<String> removed;
            try (BackupTarget backups = location.open()) {
                backups.setChecksumFilter(_ -> !skipChecksums);
                removed = new BackupPruner(backups).pruneWhenDiskFull(storeId, keep);
            }
            if (removed.isEmpty()) {
                throw e;
            }
            removed.forEach(id -> out().println("removed backup " + id));
            return attempt(location, storeId, action, onCompleted);
        }
    }

    /** Runs the backup, and calls {@code onCompleted} if the backup is complete and intact. */
    private int attempt(
            BackupTargetLocation location, UUID storeId, BackupAction action, Runnable onCompleted)
            throws IOException {
        PrintWriter out = out();
        PrintWriter err = err();
        try (BackupTarget backups = location.openOrCreate(storeId)) {
            BackupProgress progress =
                    new BackupProgress(err, progress(ProgressBar.Unit.BYTES), bytesPerSecond);
            backups.setChecksumFilter(_ -> !skipChecksums);
            Backup.Result result;
            try {
                result = action.run(backups, progress);
            } catch (IOException | RuntimeException e) {
                new BackupPruner(backups).removeUnreferencedFiles();
                throw e;
            }
            double seconds = progress.end();
            BackupManifest manifest = result.manifest();
            out.printf(
                    "backup %s: %,d events in %,d segments, %,d bytes; %,d segments, %,d bytes"
                            + " copied in %.1f s%n",
                    manifest.id(),
                    new BackupEventCounter(backups).count(manifest),
                    manifest.segments().size(),
                    manifest.lengthBytes(),
                    result.copiedFiles(),
                    result.copiedBytes(),
                    seconds);
            boolean isPartial = backups.isPartial(manifest.id());
            if (isPartial || result.omittedEntries() > 0) {
                out.printf(
                        "omitted %,d later log entries that the node does not know to be"
                                + " committed%n",
                        result.omittedEntries());
            }
            BackupProgress.printConsistencyNote(manifest, out);
            if (progress.isIncomplete()) {
                return 1;
            }
            if (progress.corruptionCount() == 0 && manifest.corruptions().isEmpty()) {
                OptionalInt kept = keep == null ? OptionalInt.empty() : OptionalInt.of(keep);
                new BackupPruner(backups)
                        .prune(kept)
                        .forEach(id -> out.println("removed backup " + id));
                if (!isPartial) { // must not silence the alert on the age of the last backup
                    onCompleted.run();
                }
                return 0;
            }
            new BackupPruner(backups).removeUnreferencedFiles();
            err.println(
                    "sierradb: the store is corrupt; the backup contains all intact data, and older"
                            + " backups are unchanged");
            return 1;
        }
    }
}
