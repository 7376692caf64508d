package io.sierra.backup.restore;

import io.sierra.backup.BackupManifest;
import io.sierra.backup.BackupTarget;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.meta.BackupDirectoryLayout;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.Optional;

/**
 * Keeps the backup of another store from replacing a standby. Each segment's header has the id of
 * its store, so the standby needs no record of that id.
 */
final class StandbyOwnerCheck {
    private StandbyOwnerCheck() {}

    /** Throws if the directory is the standby of another store than the backup's. */
    static void requireSameStore(Device device, BackupTarget source, BackupManifest backup)
            throws IOException {
        if (BackupDirectoryLayout.isStandby(device)
                && anyHeader(device)
                        .filter(header -> !header.belongsToStore(backup.storeId()))
                        .isPresent()) {
            throw new IOException(
                    "%s is the standby of another store than the one in %s: specify the standby's own target, or an empty directory"
                            .formatted(device.describe(""), source.device().describe("")));
        }
    }

    /** Starts with the newest segments, which are not in cold storage. */
    private static Optional<SegmentHeader> anyHeader(Device device) throws IOException {
        for (int id = 0; device.exists(SegmentId.bucketDirectory(id)); id++) {
            String segments = SegmentId.segmentsDirectory(id);
            for (int number : SegmentId.numbersIn(device, segments).reversed()) {
                Optional<SegmentHeader> header =
                        headerOf(device, new SegmentId(id, number, /* storeSalt= */ 0));
                if (header.isPresent()) {
                    return header;
                }
            }
        }
        return Optional.empty();
    }

    private static Optional<SegmentHeader> headerOf(Device device, SegmentId segment) {
        try (DeviceFile file = device.openForReading(segment.dataFile())) {
            return Optional.of(SegmentHeader.read(file, segment));
        } catch (IOException _) {
            return Optional.empty(); // the download was interrupted, or the file is corrupt
        }
    }
}
