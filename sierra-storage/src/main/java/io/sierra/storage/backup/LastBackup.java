package io.sierra.storage.backup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Optional;

/**
 * Reads and writes the completion time of a store's last backup, in the file {@code last-backup}
 * next to {@code meta.json}. Backups run in another process, so this is how the server learns of
 * them. Nothing else in the store depends on the file.
 */
public final class LastBackup {
    private static final String NAME = "last-backup";

    private LastBackup() {}

    /** Records a backup's completion time in the store. A failure does not affect the backup. */
    public static void note(Path directory, Instant end) throws IOException {
        Path temporary = directory.resolve(NAME + ".tmp");
        Files.writeString(temporary, end + "\n");
        Files.move(temporary, directory.resolve(NAME), StandardCopyOption.ATOMIC_MOVE);
    }

    /** Returns the completion time of the last backup, or empty if it is unknown. */
    public static Optional<Instant> of(Path directory) {
        try {
            return Optional.of(Instant.parse(Files.readString(directory.resolve(NAME)).strip()));
        } catch (IOException | DateTimeException _) {
            return Optional.empty();
        }
    }
}
