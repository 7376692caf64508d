package io.sierra.backup;

import io.sierra.backup.targets.ObjectChecksum;
import io.sierra.backup.targets.ObjectStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.UUID;

/**
 * Records in a continuous backup which deadlines its store holds after a restore, so that the next
 * restore keeps holding them. The object {@code manifests/HISTORY.held} exists from before the
 * store's first recovery point until a recovery point has all appends that precede the release.
 */
public final class DeadlineHolds {
    private final ObjectStore objects;

    public DeadlineHolds(BackupTarget target) {
        this.objects = target.objects();
    }

    /** Records that a store holds the deadlines that were set before a time. */
    public void add(UUID history, long cutoffMillis) throws IOException {
        String key = keyOf(history);
        ByteBuffer millis = ByteBuffer.allocate(Long.BYTES).putLong(0, cutoffMillis);
        var _ = objects.create(key, ObjectChecksum.append(key, ByteBuffer.allocate(0), millis));
    }

    public void remove(UUID history) throws IOException {
        if (objects.stat(keyOf(history)).isPresent()) { // deletions may need another permission
            objects.delete(keyOf(history));
        }
    }

    /**
     * Returns the time before which a deadline must have been set to be held, or 0.
     *
     * @throws io.sierra.backup.targets.CorruptBackupTargetException if the record is corrupt
     */
    public long cutoffMillisOf(UUID history) throws IOException {
        String key = keyOf(history);
        try {
            return ObjectChecksum.verifyAndStrip(key, objects.read(key), objects.describe(key))
                    .getLong();
        } catch (NoSuchFileException _) {
            return 0;
        }
    }

    private static String keyOf(UUID history) {
        return BackupTarget.MANIFESTS + "/" + history + ".held";
    }
}
