package io.sierra.backup;

import io.sierra.backup.targets.BackupId;
import io.sierra.backup.targets.CorruptBackupTargetException;
import io.sierra.backup.targets.ObjectChecksum;
import io.sierra.backup.targets.ObjectStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Records in a continuous backup which stores a takeover has replaced, so that the backup of such a
 * store seals it. Each store has an object {@code manifests/HISTORY.replaced} with the time of the
 * takeover, which pruning keeps.
 */
public final class ReplacedStores {
    private final BackupTarget target;
    private final ObjectStore objects;

    public ReplacedStores(BackupTarget target) {
        this.target = target;
        this.objects = target.objects();
    }

    /** Returns the history of the store that wrote last; empty without a continuous backup. */
    public Optional<UUID> currentHistoryId() throws IOException {
        List<String> bases = target.baseIds();
        return bases.isEmpty()
                ? Optional.empty()
                : DeltaLog.forReading(objects)
                        .findNewestAfter(BackupId.deltaNumberOf(bases.getLast()) - 1, _ -> true)
                        .map(DeltaHeader::history);
    }

    /** Call before the takeover's fence, at which the old store's backup looks for the record. */
    public void add(UUID history, Instant takeover) throws IOException {
        String key = keyOf(history);
        ByteBuffer millis = ByteBuffer.allocate(Long.BYTES).putLong(0, takeover.toEpochMilli());
        objects.delete(key);
        var _ = objects.create(key, ObjectChecksum.append(key, ByteBuffer.allocate(0), millis));
    }

    public void remove(UUID history) throws IOException {
        objects.delete(keyOf(history));
    }

    /** Returns the time of the takeover that has replaced a store, if that takeover has begun. */
    public Optional<Instant> takeoverTimeOf(UUID history) throws IOException {
        String key = keyOf(history);
        try {
            ByteBuffer millis =
                    ObjectChecksum.verifyAndStrip(key, objects.read(key), objects.describe(key));
            return currentHistoryId()
                    .filter(owner -> !owner.equals(history))
                    .map(_ -> Instant.ofEpochMilli(millis.getLong()));
        } catch (NoSuchFileException | CorruptBackupTargetException _) {
            return Optional.empty();
        }
    }

    private static String keyOf(UUID history) {
        return BackupTarget.MANIFESTS + "/" + history + ".replaced";
    }
}
