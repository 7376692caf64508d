package io.sierra.storage.backup;

import io.sierra.protocol.internal.Internal;
import io.sierra.storage.backup.internal.BackupDirectoryLayout;
import io.sierra.storage.backup.internal.LaterDeletions;
import io.sierra.storage.backup.internal.RestoreProblem;
import io.sierra.storage.backup.internal.restore.RestoreDirectory;
import io.sierra.storage.backup.internal.restore.RestoreSettings;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Creates a store from a backup. Checksums are verified while the files are copied, and the indexes
 * of sealed segments are rebuilt from the frames. {@code meta.json} is written last, so no server
 * accepts an incomplete restore as a store.
 */
public final class Restore {

    private Restore() {}

    /**
     * Opens and locks the directory to restore into, which must be empty, or hold an unfinished
     * restore or a standby.
     */
    public static Device openEmpty(Path directory) throws IOException {
        return RestoreDirectory.open(directory);
    }

    /**
     * Restores a backup and applies the deletions found in later backups.
     *
     * @param device a directory from {@link #openEmpty}
     * @return the reason for each partition that is offline because the backed-up store was corrupt
     * @throws IOException listing all missing or corrupt files of the backup; the device is then
     *     emptied again as far as possible, unless it was a standby
     */
    public static Map<Integer, String> restore(
            BackupTarget source, BackupManifest manifest, Device device, BackupListener listener)
            throws IOException {
        return restore(source, manifest, device, listener, /* skipLaterDeletions= */ false);
    }

    /**
     * Restores a backup, optionally without applying later deletions.
     *
     * @param skipLaterDeletions true to also restore events that a later backup of the same history
     *     in this target shows to be erased or expired
     */
    public static Map<Integer, String> restore(
            BackupTarget source,
            BackupManifest manifest,
            Device device,
            BackupListener listener,
            boolean skipLaterDeletions)
            throws IOException {
        return restore(
                        source,
                        manifest,
                        device,
                        listener,
                        skipLaterDeletions ? LaterDeletions.NONE : LaterDeletions.ALL,
                        Instant.EPOCH)
                .offlineReasons();
    }

    /**
     * The restored contents.
     *
     * @param offlineReasons the reason for each partition that is offline
     * @param isPartial true if the backup was made from a node that lacks partitions of its cluster
     * @param isPromotion true if the directory was a standby
     * @param coldDirectory the store's own directory in cold storage, if any segment is there
     */
    @Internal
    public record Result(
            BackupManifest manifest,
            Map<Integer, String> offlineReasons,
            List<RestoreProblem> problems,
            boolean isPartial,
            boolean hasDeadlineRecords,
            boolean isPromotion,
            Optional<String> coldDirectory) {}

    /** Restores a backup and its deltas up to a time, and applies the selected later deletions. */
    public static Result restore(
            BackupTarget source,
            BackupManifest manifest,
            Device device,
            BackupListener listener,
            LaterDeletions deletions,
            Instant until)
            throws IOException {
        boolean isStandby = BackupDirectoryLayout.isStandby(device);
        try {
            Result result =
                    new RestoreAttempt(
                                    source,
                                    manifest,
                                    device,
                                    listener,
                                    deletions,
                                    RestoreSettings.DEFAULT)
                            .run(
                                    until.toEpochMilli(),
                                    manifest.id(),
                                    new HashMap<>(),
                                    /* salvages= */ false);
            result.problems().forEach(problem -> report(problem, listener));
            return result;
        } catch (IOException e) {
            if (!isStandby) {
                new RestoreDirectory(device).clear(e);
            }
            if (e instanceof BrokenChainException broken) {
                throw new IOException(
                        e.getMessage()
                                + "\nto restore that recovery point, pass --to-time "
                                + broken.reached,
                        e);
            }
            throw e;
        }
    }

    private static void report(RestoreProblem problem, BackupListener listener) {
        if (problem instanceof RestoreProblem.UnreadableTombstones(String reason)) {
            listener.damaged(reason);
        } else if (problem instanceof RestoreProblem.UnknownEarlyEnds ends) {
            listener.incomplete(ends.reason());
        }
    }
}
