package io.sierra.storage.read;

import io.sierra.storage.segment.FrameReader;
import java.io.IOException;

/**
 * Reads one page of a stream or partition scan: passes events from an {@link EventScanner} to a
 * visitor until the page is full or its work limit is reached.
 */
final class ScanPageReader {
    private ScanPageReader() {}

    /** Visits a page of events; returns the resume position or {@link ScanRange#NO_MORE}. */
    static long visit(EventScanner scanner, long count, ScanSkipPolicy skips, EventVisitor visitor)
            throws IOException {
        long left = count;
        long steps = 0;
        long run = 0;
        long examinable = scanner.isSelective() ? ScanRange.MAX_LOOKED_AT : Long.MAX_VALUE;
        boolean isPaused = false;
        ScanSkipBudget budget = skips.budget();
        while (scanner.isInRange()) {
            if (examinable <= 0
                    || isPaused
                    || scanner.isStopped()
                    || (left == 0 && !scanner.looksAhead())) {
                return scanner.number();
            }
            if (scanner.moveToCurrent()) {
                run = 0;
                examinable -= scanner.cost();
                if (left == 0) {
                    return scanner.number();
                }
                if (scanner.isSelected()) {
                    left = visitor.onEvent(scanner.cursor) ? left - 1 : 0;
                    budget = skips.budgetAfterEvent();
                }
                scanner.advance();
            } else {
                examinable--;
                if (budget != null) {
                    isPaused = budget.consumeStep(++run) && !isInsideTransaction(scanner);
                } else if (++steps > ScanSkipBudget.SLICE_STEPS) {
                    steps = 0;
                    ReadCancellation.yieldToOtherReads();
                }
            }
        }
        return ScanRange.NO_MORE;
    }

    /** Returns true if the next sequence continues the frame that the scanner has read last. */
    private static boolean isInsideTransaction(EventScanner scanner) {
        FrameReader frame = scanner.cursor.lastFrame();
        if (frame == null || !frame.kind().hasEvents()) {
            return false;
        }
        long boundary = scanner.isBackwards() ? scanner.number() + 1 : scanner.number();
        return frame.firstSequence() < boundary && boundary < frame.endSequence();
    }
}
