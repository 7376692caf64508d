package io.sierra.backup.restore;

import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.backup.BackupTarget;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.InodeExhaustionDetector;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Checks that the disk has enough space to restore a backup, and names the remedies if it does not.
 */
final class RestoreSpaceCheck {
    private final Device device;
    private final RestoreSettings settings;
    private final ColdStorageMover cold;
    private final long usableBytes;

    /** The size of the data that remains to be restored, as stored in the backup. */
    private long dataBytes;

    /** The part of {@link #dataBytes} that is not compressed yet. */
    private long plainBytes;

    /** The part of {@link #plainBytes} that may not end up in the store. */
    private long uncertainBytes;

    /** Measures the segments that an earlier run has not left. */
    RestoreSpaceCheck(
            Device device,
            RestoreSettings settings,
            ColdStorageMover cold,
            BackupSegmentSource backup,
            Set<SegmentCopy> kept,
            long usableBytes) {
        this.device = device;
        this.settings = settings;
        this.cold = cold;
        this.usableBytes = usableBytes;
        for (SegmentCopy copy : backup.manifest().segments()) {
            if (!kept.contains(copy)) {
                BackupSegmentSource.StoredFile file = backup.fileOf(copy);
                dataBytes += file.storedBytes();
                plainBytes += file.isCompressed() ? 0 : file.storedBytes();
            }
        }
    }

    long dataBytes() {
        return dataBytes;
    }

    /** Adds deltas, which {@code mayShrink} if they delete events or only some of them apply. */
    void addDeltas(long lengthBytes, boolean mayShrink) {
        uncertainBytes += mayShrink ? lengthBytes : 0;
        dataBytes += lengthBytes;
        plainBytes += lengthBytes;
    }

    /** Throws if the data cannot fit, however well the data compresses. */
    void requireFit() throws IOException {
        long missingBytes =
                dataBytes
                        - (settings.isCompressionEnabled() ? plainBytes : uncertainBytes)
                        - usableBytes;
        if (missingBytes > 0 && missingBytes > cold.usableBytes()) {
            throw new IOException(shortage());
        }
    }

    /** Adds the sizes and the remedies to a failure that a full disk has caused. */
    IOException explain(IOException failure) {
        return BackupTarget.isDiskFullMessage(failure.getMessage())
                        && !InodeExhaustionDetector.isInodeExhaustion(failure)
                ? new IOException(failure.getMessage() + "\n" + shortage(), failure)
                : failure;
    }

    private String shortage() {
        List<String> lines = new ArrayList<>();
        lines.add(
                "not enough disk space in %s: the backup has %,d bytes to restore, plus indexes, but only %,d are free"
                        .formatted(device.describe(""), dataBytes, usableBytes));
        lines.add(
                settings.isCompressionEnabled() || settings.coldDirectory() != null
                        ? "use a larger volume"
                        : "use a larger volume, or pass the settings of the server with --config");
        if (!settings.isCompressionEnabled() && plainBytes > 0) {
            lines.add(
                    "set segment.codec = \"zstd\" (SIERRA_SEGMENT_CODEC=zstd) to compress the"
                            + " segments");
        }
        cold.describeSpaceShortage(dataBytes).ifPresent(lines::add);
        return String.join("\n  ", lines);
    }
}
