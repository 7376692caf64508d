package io.sierra.backup;

import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.MemoryDevice;
import java.io.IOException;
import java.time.Instant;
import java.util.stream.Stream;

/** Things that happen to the files of a backup target. */
public enum BackupTargetFault {
    DELETED,
    TRUNCATED,
    CORRUPT;

    public void applyTo(MemoryDevice target, SegmentCopy copy) throws IOException {
        long middle;
        try (DeviceFile file = target.open(copy.file())) {
            middle = file.size() / 2;
        }
        switch (this) {
            case DELETED -> target.delete(copy.file());
            case CORRUPT -> target.flipBits(copy.file(), middle, 1);
            case TRUNCATED -> {
                try (DeviceFile file = target.open(copy.file())) {
                    file.setSize(middle);
                }
            }
        }
    }

    /** Makes bucket 0 continue a backup with another bucket count, as release 0.4.0 did. */
    public static BackupManifest mixLayouts(
            MemoryDevice target, BackupManifest oneBucket, BackupManifest twoBuckets)
            throws IOException {
        BackupTarget backups = BackupTarget.open(target);
        backups.writeManifest(oneBucket);
        BackupManifest mixed =
                BackupManifest.of(
                        backups.nextId(Instant.EPOCH),
                        twoBuckets.store(),
                        twoBuckets.finishedAt(),
                        /* isOfOneInstant= */ true,
                        Stream.concat(
                                        oneBucket.segments().stream(),
                                        twoBuckets.segmentsOf(1).stream())
                                .toList(),
                        twoBuckets.partitions());
        backups.writeManifest(mixed);
        return mixed;
    }
}
