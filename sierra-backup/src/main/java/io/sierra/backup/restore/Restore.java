package io.sierra.backup.restore;

import io.sierra.backup.BackupListener;
import io.sierra.backup.BackupManifest;
import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.BrokenDeltaChainException;
import io.sierra.backup.RecoveryPoints;
import io.sierra.backup.RecoveryPoints.Plan;
import io.sierra.backup.RestoreProblem;
import io.sierra.backup.targets.CorruptBackupTargetException;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.StorageUnavailableException;
import io.sierra.storage.meta.FormatFeatures;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Creates a store from a backup, as of a requested time. If the preferred backup proves corrupt,
 * falls back to the next restore plan for that time, until one has intact files.
 *
 * <p>Checksums are verified while the files are copied, and the indexes of sealed segments are
 * rebuilt from the frames. {@code meta.json} is written last, so no server accepts an incomplete
 * restore as a store.
 */
public final class Restore {
    /**
     * What to restore.
     *
     * @param startId the newest backup to start from
     * @param until the time up to which deltas are applied
     * @param salvages true to use corrupt segments if no intact base leads to the recovery point
     */
    public record Request(
            String startId,
            Instant until,
            PostBackupDeletionPolicy deletions,
            boolean salvages,
            RestoreSettings settings) {}

    /**
     * The result of a restore.
     *
     * @param startId the backup that the restore started from
     * @param restored null if no plan has succeeded
     */
    public record Outcome(
            String startId, @Nullable RestoreResult restored, List<RestoreProblem> problems) {}

    private final RecoveryPoints points;
    private final BackupTarget source;
    private final Request request;
    private final Device device;
    private final BackupListener listener;
    private final Map<SegmentCopy, String> corrupt = new HashMap<>();

    /** Prepares a restore into a directory from {@link RestoreDirectory#open}. */
    public Restore(BackupTarget source, Request request, Device device, BackupListener listener) {
        this.points = new RecoveryPoints(source);
        this.source = source;
        this.request = request;
        this.device = device;
        this.listener = listener;
    }

    public Outcome run() throws IOException {
        List<RestoreProblem> problems = new ArrayList<>();
        List<String> unreported = new ArrayList<>();
        RestoreProblem alternative = null;
        Plan salvageable = null;
        for (Plan plan : points.restorePlans(request.startId, request.until)) {
            BackupManifest backup = null;
            try {
                backup = read(plan.backupId());
                if (plan.mayReachRequestedTime()) {
                    if (plan.isFallback()) {
                        unreported.forEach(listener::onWarning);
                        unreported.clear();
                        listener.onWarning("trying base %s and its deltas".formatted(backup.id()));
                    }
                    return execute(plan, backup, /* salvages= */ false);
                }
                if (isIntact(backup)) {
                    alternative =
                            new RestoreProblem.OnlyOlderBackup(
                                    plan.backupId(), backup.finishedAt());
                    break;
                }
            } catch (CorruptBackupTargetException e) {
                if (salvageable == null) { // the older bases mostly share these problems
                    unreported.add(String.valueOf(e.getMessage()));
                    problems.add(new RestoreProblem.UnusableBackup(unreported.getLast()));
                    // The end of a replica's log cannot be reconstructed.
                    if (backup != null
                            && !backup.store().features().contains(FormatFeatures.REPLICAS)) {
                        salvageable = plan;
                    }
                }
            } catch (BrokenDeltaChainException e) {
                alternative = e.problem();
                break;
            }
        }
        if (salvageable != null && request.salvages) {
            unreported.forEach(listener::onWarning);
            try {
                return execute(salvageable, read(salvageable.backupId()), /* salvages= */ true);
            } catch (BrokenDeltaChainException e) {
                return new Outcome(request.startId, /* restored= */ null, List.of(e.problem()));
            }
        }
        if (alternative != null) {
            problems.add(alternative);
        }
        if (salvageable != null) {
            problems.add(new RestoreProblem.NeedsSalvage(salvageable.backupId()));
        } else if (alternative == null) {
            problems.add(new RestoreProblem.NoIntactBackup());
        }
        return new Outcome(request.startId, /* restored= */ null, problems);
    }

    private BackupManifest read(String id) throws IOException {
        try {
            return source.manifest(Optional.of(id));
        } catch (StorageUnavailableException e) {
            throw e;
        } catch (IOException e) {
            throw new CorruptBackupTargetException(e);
        }
    }

    private boolean isIntact(BackupManifest backup) throws IOException {
        for (SegmentCopy copy : backup.segments()) {
            if (corrupt.containsKey(copy)
                    || copy.file().isEmpty()
                    || source.verifyCopy(copy).isPresent()) {
                return false;
            }
        }
        return true;
    }

    private Outcome execute(Plan plan, BackupManifest backup, boolean salvages) throws IOException {
        String requiredId = plan.isFallback() ? plan.requiredId() : backup.id();
        RestoreAttempt attempt =
                new RestoreAttempt(
                        source, backup, device, listener, request.deletions, request.settings);
        RestoreResult result = attempt.run(plan.untilMillis(), requiredId, corrupt, salvages);
        List<RestoreProblem> problems = new ArrayList<>(result.problems());
        if (request.salvages && !result.manifest().corruptions().isEmpty()) {
            problems.add(new RestoreProblem.UnacceptedLoss());
        }
        return new Outcome(backup.id(), result, problems);
    }
}
