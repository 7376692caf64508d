package io.sierra.backup.restore;

import static io.sierra.storage.meta.BackupDirectoryLayout.UNFINISHED_RESTORE;

import io.sierra.backup.BackupListener;
import io.sierra.backup.BackupManifest;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.RestoreProblem;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.BackupDirectoryLayout;
import io.sierra.storage.meta.StoreMetadata;
import java.io.IOException;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Restores exactly the given backup, without the fallback of {@link Restore}. After a failure, it
 * runs the cleanup with which the next restore would start, so that a test can check what remains.
 */
public final class DirectRestore {
    private DirectRestore() {}

    /** Applies all later deletions, and returns the reason for each partition that is offline. */
    public static Map<Integer, String> restore(
            BackupTarget source, BackupManifest manifest, Device device, BackupListener listener)
            throws IOException {
        return restore(source, manifest, device, listener, /* skipLaterDeletions= */ false);
    }

    public static Map<Integer, String> restore(
            BackupTarget source,
            BackupManifest manifest,
            Device device,
            BackupListener listener,
            boolean skipLaterDeletions)
            throws IOException {
        PostBackupDeletionPolicy deletions =
                skipLaterDeletions ? PostBackupDeletionPolicy.NONE : PostBackupDeletionPolicy.ALL;
        return restore(source, manifest, device, listener, deletions, Instant.EPOCH)
                .offlineReasons();
    }

    /** Restores a backup and its deltas up to a time, and applies the selected later deletions. */
    public static RestoreResult restore(
            BackupTarget source,
            BackupManifest manifest,
            Device device,
            BackupListener listener,
            PostBackupDeletionPolicy deletions,
            Instant until)
            throws IOException {
        return restore(
                source, manifest, device, listener, deletions, until, RestoreSettings.DEFAULT);
    }

    /** Applies all later deletions, and omits the jumps. */
    public static void restoreKeepingSequences(
            BackupTarget source, BackupManifest manifest, Device device) throws IOException {
        restore(
                source,
                manifest,
                device,
                BackupListener.NONE,
                PostBackupDeletionPolicy.ALL,
                Instant.EPOCH,
                RestoreSettings.DEFAULT.withoutSequenceJumps());
    }

    private static RestoreResult restore(
            BackupTarget source,
            BackupManifest manifest,
            Device device,
            BackupListener listener,
            PostBackupDeletionPolicy deletions,
            Instant until,
            RestoreSettings settings)
            throws IOException {
        boolean isStandby = BackupDirectoryLayout.isStandby(device);
        RestoreAttempt attempt =
                new RestoreAttempt(source, manifest, device, listener, deletions, settings);
        try {
            RestoreResult result =
                    attempt.run(
                            until.toEpochMilli(),
                            manifest.id(),
                            new HashMap<>(),
                            /* salvages= */ false);
            result.problems().forEach(problem -> report(problem, listener));
            return result;
        } catch (IOException e) {
            if (!isStandby) {
                cleanUp(device, e);
            }
            throw e;
        }
    }

    private static void cleanUp(Device device, IOException cause) {
        try {
            if (device.exists(UNFINISHED_RESTORE) && !device.exists(StoreMetadata.PATH)) {
                new RestoreCleanup(device, Set.of(), Set.of()).run();
                device.delete(UNFINISHED_RESTORE);
                device.syncDirectory("");
            }
        } catch (IOException e) {
            cause.addSuppressed(e);
        }
    }

    private static void report(RestoreProblem problem, BackupListener listener) {
        if (problem instanceof RestoreProblem.UnreadableTombstones(String reason)) {
            listener.onCorruption(reason);
        } else if (problem instanceof RestoreProblem.UnknownEarlyEnds ends) {
            listener.onIncomplete(ends.reason());
        }
    }
}
