package io.sierra.storage.read;

import io.sierra.storage.segment.FrameReader;
import java.io.IOException;
import java.util.List;

/**
 * Finds the first event in a range of a partition that was lost to corruption, as opposed to
 * expired. Skips the same expired ranges as a scan.
 */
final class LostEventSearch {
    private LostEventSearch() {}

    /** Runs an unused, ascending scanner for one slice; see {@link EventReader#findLoss}. */
    static ExpiredRange run(PartitionScanner scanner) throws IOException {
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
        return new ExpiredRange(scanner.isInRange() ? scanner.number() : end, lost, List.of());
    }

    private static boolean isOnLoss(PartitionScanner scanner, long sequence) {
        FrameReader frame = scanner.cursor.lastFrame();
        return frame != null
                && frame.isAcceptedLoss()
                && PartitionScanner.isLost(frame, scanner.partitionId, sequence);
    }
}
