package io.sierra.backup.continuous;

import io.sierra.storage.meta.StoreMetadata;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The settings of a continuous backup, which stores full backups (bases) and the changes after them
 * (deltas).
 *
 * @param retention how far back a restore must be possible; empty to keep everything
 * @param foldBytes the size of the deltas that triggers a new base; empty to choose automatically
 * @param takesOver true if the first recovery point may replace the history of another store
 * @param skipsChecksums true to check only the lengths of the newest base's files at startup
 */
public record ContinuousBackupOptions(
        Optional<Duration> retention,
        OptionalLong foldBytes,
        boolean takesOver,
        boolean skipsChecksums) {
    private static final long MIN_FOLD_BYTES = 1 << 30;

    /** The default grows with the open segments, which each fold uploads again. */
    public long mergeThresholdBytes(StoreMetadata store) {
        return foldBytes.orElse(
                Math.max(MIN_FOLD_BYTES, store.bucketCount() * store.segmentSizeBytes()));
    }
}
