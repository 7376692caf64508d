package io.sierra.storage.read;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.meta.GapMarkerFile;
import io.sierra.storage.meta.RestoreOrigin;
import io.sierra.storage.meta.RestoreStateFile;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.SegmentHeader;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Finds the first event in a range of a partition that was lost to corruption, as opposed to
 * expired. The selection index lets it skip most events.
 */
final class LostEventSearch {
    private LostEventSearch() {}

    /** Runs an unused, ascending scanner for one slice; see {@link EventReader#findLoss}. */
    static ExpiredRange run(PartitionScanner scanner, Device device) throws IOException {
        long end = scanner.range.last() + 1;
        long lost = ExpiredRange.NONE;
        for (int steps = 0;
                lost == ExpiredRange.NONE
                        && scanner.isInRange()
                        && steps < ScanSkipBudget.SLICE_STEPS;
                steps++) {
            long sequence = scanner.number();
            if (scanner.moveToCurrent()) {
                scanner.advance();
            } else if (isOnLoss(scanner, sequence)) {
                lost = sequence;
            }
        }
        long lostMillis =
                lost == ExpiredRange.NONE ? 0 : timeOfLoss(scanner.cursor.frame(), device);
        return new ExpiredRange(
                scanner.isInRange() ? scanner.number() : end, lost, List.of(), lostMillis);
    }

    /**
     * A repair records its time in the segment's header, and replication in a file. A header that a
     * later repair has rebuilt has only the time of that repair, as its creation time. A backup
     * lacks the file, but its recovery point follows all of its losses.
     */
    private static long timeOfLoss(FrameReader marker, Device device) throws IOException {
        try (DeviceFile file = device.openForReading(marker.segment().dataFile())) {
            SegmentHeader header = SegmentHeader.read(file, marker.segment());
            long recorded =
                    Math.max(
                            TimeUnit.NANOSECONDS.toMillis(header.lossAcceptedNanos()),
                            GapMarkerFile.readMillis(device, marker.partitionId()));
            long millis =
                    recorded > 0
                            ? recorded
                            : TimeUnit.NANOSECONDS.toMillis(header.createdAtNanos());
            RestoreOrigin origin = new RestoreStateFile(device).state().origin();
            return origin == null ? millis : Math.max(millis, origin.recoveryPointMillis());
        }
    }

    private static boolean isOnLoss(PartitionScanner scanner, long sequence) {
        FrameReader frame = scanner.cursor.lastFrame();
        return frame != null
                && frame.isAcceptedLoss()
                && PartitionScanner.isLost(frame, scanner.partitionId, sequence);
    }
}
