package io.sierra.storage.backup.internal.restore;

import io.sierra.protocol.internal.Internal;
import io.sierra.storage.Features;
import io.sierra.storage.backup.BackupListener;
import io.sierra.storage.backup.BackupManifest;
import io.sierra.storage.backup.BackupManifest.SegmentCopy;
import io.sierra.storage.backup.BackupTarget;
import io.sierra.storage.backup.BrokenChainException;
import io.sierra.storage.backup.RecoveryPoints;
import io.sierra.storage.backup.RecoveryPoints.Plan;
import io.sierra.storage.backup.Restore;
import io.sierra.storage.backup.RestoreAttempt;
import io.sierra.storage.backup.internal.LaterDeletions;
import io.sierra.storage.backup.internal.RestoreProblem;
import io.sierra.storage.backup.internal.targets.DamagedTargetException;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.UnreachableException;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Executes the first plan for a recovery point whose files are intact. */
@Internal
public final class FallbackRestore {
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
            LaterDeletions deletions,
            boolean salvages,
            RestoreSettings settings) {}

    /**
     * The result of a restore.
     *
     * @param startId the backup that the restore started from
     * @param restored null if no plan has succeeded
     */
    public record Outcome(
            String startId, Restore.@Nullable Result restored, List<RestoreProblem> problems) {}

    private final RecoveryPoints points;
    private final BackupTarget source;
    private final Request request;
    private final Device device;
    private final BackupListener listener;
    private final Map<SegmentCopy, String> corrupt = new HashMap<>();

    /** Prepares a restore into a directory from {@link Restore#openEmpty}. */
    public FallbackRestore(
            BackupTarget source, Request request, Device device, BackupListener listener) {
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
        for (Plan plan : points.plans(request.startId, request.until)) {
            BackupManifest backup = null;
            try {
                backup = read(plan.backupId());
                if (plan.mayReachRequest()) {
                    if (plan.isFallback()) {
                        unreported.forEach(listener::warning);
                        unreported.clear();
                        listener.warning("trying base %s and its deltas".formatted(backup.id()));
                    }
                    return execute(plan, backup, /* salvages= */ false);
                }
                if (isIntact(backup)) {
                    alternative =
                            new RestoreProblem.OnlyOlderBackup(
                                    plan.backupId(), backup.finishedAt());
                    break;
                }
            } catch (DamagedTargetException e) {
                if (salvageable == null) { // the older bases mostly share these problems
                    unreported.add(String.valueOf(e.getMessage()));
                    problems.add(new RestoreProblem.UnusableBackup(unreported.getLast()));
                    // The end of a replica's log cannot be reconstructed.
                    if (backup != null && !backup.store().features().contains(Features.REPLICAS)) {
                        salvageable = plan;
                    }
                }
            } catch (BrokenChainException e) {
                alternative = e.problem();
                break;
            }
        }
        if (salvageable != null && request.salvages) {
            unreported.forEach(listener::warning);
            try {
                return execute(salvageable, read(salvageable.backupId()), /* salvages= */ true);
            } catch (BrokenChainException e) {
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
        } catch (UnreachableException e) {
            throw e;
        } catch (IOException e) {
            throw new DamagedTargetException(e);
        }
    }

    private boolean isIntact(BackupManifest backup) throws IOException {
        for (SegmentCopy copy : backup.segments()) {
            if (corrupt.containsKey(copy)
                    || copy.file().isEmpty()
                    || source.problemOf(copy).isPresent()) {
                return false;
            }
        }
        return true;
    }

    private Outcome execute(Plan plan, BackupManifest backup, boolean salvages) throws IOException {
        Restore.Result result =
                new RestoreAttempt(
                                source,
                                backup,
                                device,
                                listener,
                                request.deletions,
                                request.settings)
                        .run(
                                plan.untilMillis(),
                                plan.isFallback() ? plan.requiredId() : backup.id(),
                                corrupt,
                                salvages);
        List<RestoreProblem> problems = new ArrayList<>(result.problems());
        if (request.salvages && !result.manifest().damages().isEmpty()) {
            problems.add(new RestoreProblem.UnacceptedLoss());
        }
        return new Outcome(backup.id(), result, problems);
    }
}
