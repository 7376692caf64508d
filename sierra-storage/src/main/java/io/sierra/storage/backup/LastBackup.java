package io.sierra.storage.backup;

import io.sierra.storage.backup.internal.BackupTimes;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;

/**
 * Reads and writes the completion time of a store's last backup, in the file {@code last-backup}
 * next to {@code meta.json}. Backups run in another process, so this is how the server learns of
 * them. Nothing else in the store depends on the file.
 */
public final class LastBackup {

    private LastBackup() {}

    /** Records a backup's completion time in the store. A failure does not affect the backup. */
    public static void note(Path directory, Instant end) throws IOException {
        new BackupTimes(directory).record(end);
    }

    /** Returns the completion time of the last backup, or empty if it is unknown. */
    public static Optional<Instant> of(Path directory) {
        return new BackupTimes(directory).last();
    }
}
