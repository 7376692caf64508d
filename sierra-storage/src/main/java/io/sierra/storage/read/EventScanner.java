package io.sierra.storage.read;

import io.sierra.storage.index.FoundEvent;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.io.PagePreloader;
import java.io.IOException;

/**
 * Scans a stream or partition in either direction, skipping lost and expired events. Frame
 * locations are looked up in batches. A <i>number</i> is a version or a sequence. Not thread-safe.
 */
abstract class EventScanner {
    /** A sentinel version or sequence that ends the scan. */
    static final long END = -1;

    private static final int MAX_BATCH = 128;

    final FrameCursor cursor;
    final SegmentTimeRanges times;
    private final EventSelectionMatcher selector;
    final ScanRange range;
    private final int step;
    private final boolean looksAhead;

    /** Frame locations of the current batch of {@link #batchSize} numbers, in scan order. */
    private final long[] locations;

    private long batchStart;
    private int batchSize;
    private int nextBatchSize;

    /** End of the batch's frames that need no request, because they are already being read. */
    private int requestedEnd;

    private long number;
    private boolean isStopped;

    /** The segment whose time range was last checked, cached because events cluster by segment. */
    private int checkedSegment = -1;

    private boolean checkedSegmentMayMatch;

    /**
     * Creates a scanner, which uses {@code times} to skip segments that cannot match.
     *
     * @param range must not extend past the last event, except in a forward scan of a stream
     * @param count expected number of events, which sizes the first batch
     * @param endsEarly true if the events may end before the range does
     */
    EventScanner(
            FrameCursor cursor,
            SegmentTimeRanges times,
            ScanRange range,
            long count,
            boolean endsEarly) {
        this.cursor = cursor;
        this.times = times;
        this.selector = EventSelectionMatcher.of(range.selection());
        this.range = range;
        this.step = range.isBackwards() ? -1 : 1;
        this.number = range.isBackwards() ? range.last() : range.first();
        this.looksAhead = endsEarly && !isSelective();
        this.nextBatchSize = Math.clamp(count, 1, MAX_BATCH - 1) + (looksAhead ? 1 : 0);
        this.locations = new long[isSelective() ? MAX_BATCH : nextBatchSize];
    }

    /** Fills {@code found} with frame locations, or {@link FrameLocation#NONE} where unindexed. */
    abstract void locate(long first, long[] found, int count) throws IOException;

    /** Returns true if reading ahead in the file suits a batch better than reading each frame. */
    abstract boolean isSequential(long[] batch, int count);

    /** Moves the cursor to an event; returns its number, or where to resume if it is hidden. */
    abstract long moveTo(long location, long wanted) throws IOException;

    /** Returns the highest indexed number at or below {@code wanted}, or -1. */
    abstract long lastUpTo(long wanted, FoundEvent found) throws IOException;

    /** Returns where to resume after an unindexed number; the same number to try again. */
    abstract long skipMissing(long missing) throws IOException;

    /**
     * Returns {@code wanted}, or a later number if all events before that are known not to match.
     */
    long skipUnselected(long wanted) throws IOException {
        return wanted;
    }

    /** Returns how many further numbers the scan may visit directly after the current number. */
    long distanceToLast() {
        return isBackwards() ? number - range.first() : range.last() - number;
    }

    void setReadAhead(boolean isSequential) {
        cursor.setSequential(isSequential, isBackwards());
    }

    /** Ends the page before the current number. */
    final void stop() {
        isStopped = true;
    }

    final boolean isStopped() {
        return isStopped;
    }

    final EventSelectionMatcher selector() {
        return selector;
    }

    final boolean isBackwards() {
        return range.isBackwards();
    }

    /** Returns the version or sequence that the scan reads next. */
    final long number() {
        return number;
    }

    /** Returns true if the current number is within the range, even if it has no event. */
    final boolean isInRange() {
        return range.contains(number);
    }

    final void advance() {
        number += step;
    }

    /** Moves the cursor to the current event; if none is visible, skips ahead and returns false. */
    final boolean moveToCurrent() throws IOException {
        long wanted = number;
        number = skipUnselected(wanted);
        if (number != wanted) {
            return false;
        }
        long location = currentLocation();
        if (location == FrameLocation.NONE) {
            number = skipMissing(wanted);
            batchSize = 0;
            return false;
        } else if (segmentMayMatch(FrameLocation.segmentNumber(location))) {
            prefetch((int) Math.abs(wanted - batchStart));
            number = moveTo(location, wanted);
        } else {
            number = skipSegment(wanted);
        }
        return number == wanted;
    }

    /** Overlaps the disk reads or CPU cache misses of the batch's frames from {@code next} on. */
    private void prefetch(int next) throws IOException {
        if (next >= requestedEnd && PagePreloader.hasRecentMisses()) {
            int limit = Math.min(next + FramePrefetcher.MAX_SEGMENTS, batchSize);
            requestedEnd = next + 1;
            while (requestedEnd < limit
                    && locations[requestedEnd] != FrameLocation.NONE
                    && segmentMayMatch(FrameLocation.segmentNumber(locations[requestedEnd]))) {
                requestedEnd++;
            }
            if (requestedEnd > next + 1) {
                cursor.request(locations, next, requestedEnd);
            }
        }
        cursor.touch(locations, next, batchSize);
    }

    /** Returns true if a segment's time range may contain selected events. */
    private boolean segmentMayMatch(int segment) {
        if (segment != checkedSegment) {
            checkedSegment = segment;
            checkedSegmentMayMatch = selector.mayMatch(times, segment);
        }
        return checkedSegmentMayMatch;
    }

    /** Returns true if the current event matches the range's selection. */
    final boolean isSelected() {
        return selector.matches(cursor);
    }

    /**
     * Returns the scan budget that the current event consumes; see {@link
     * EventSelectionMatcher#costOf}.
     */
    final int cost() {
        return selector.costOf(cursor);
    }

    final boolean isSelective() {
        return !selector.isEverything();
    }

    /**
     * Returns true if the scan reads one event past a full page to know whether more exist. If
     * false, the range's bounds decide that, so a corrupt event cannot fail the preceding page.
     */
    final boolean looksAhead() {
        return looksAhead;
    }

    /** Returns the next number, in scan direction, beyond the segment that holds {@code wanted}. */
    private long skipSegment(long wanted) throws IOException {
        FoundEvent found = new FoundEvent();
        if (lastUpTo(wanted, found) != wanted) {
            return wanted + step; // the event expired after it was located
        }
        return isBackwards() ? found.firstNumberInSegment() - 1 : found.lastNumberInSegment() + 1;
    }

    private long currentLocation() throws IOException {
        long next = (number - batchStart) * step;
        if (next < 0 || next >= batchSize) {
            loadBatch();
            next = 0;
        }
        return locations[(int) next];
    }

    private void loadBatch() throws IOException {
        batchSize = (int) Math.min(nextBatchSize - 1, distanceToLast()) + 1;
        batchStart = number;
        nextBatchSize = Math.min(2 * nextBatchSize, locations.length);
        if (isBackwards()) {
            locate(number - batchSize + 1, locations, batchSize);
            reverse(locations, batchSize);
        } else {
            locate(number, locations, batchSize);
        }
        boolean isSequential = isSequential(locations, batchSize);
        setReadAhead(isSequential);
        requestedEnd = isSequential ? batchSize : 0;
    }

    private static void reverse(long[] numbers, int count) {
        for (int i = 0, j = count - 1; i < j; i++, j--) {
            long first = numbers[i];
            numbers[i] = numbers[j];
            numbers[j] = first;
        }
    }
}
