package io.sierra.storage.read;

import io.sierra.storage.index.FoundEvent;
import io.sierra.storage.index.FrameLocation;
import java.io.IOException;

/**
 * Goes from event to event of a stream or a partition, in either direction, and passes over events
 * that are lost for good or have expired. Looks up several places at once. For one read on one
 * thread.
 */
abstract class EventScanner {
    /** A number that is in no range. */
    static final long END = -1;

    private static final int MAX_PLACES = 128;

    final FrameCursor cursor;
    private final SegmentTimes times;
    private final EventMatcher selector;
    private final ScanRange range;
    private final int step;
    private final boolean looksAhead;

    /** Frames of {@link #placeCount} numbers, in the order in which the walk comes to them. */
    private final long[] places;

    private long placesStart;
    private int placeCount;
    private int nextPlaceCount;
    private long number;

    /** Segment judged last, as events of one mostly follow each other. */
    private int judgedSegment = -1;

    private boolean isJudgedWorthReading;

    /**
     * A walk through a range.
     *
     * @param times of the segments; those that can have no event of the range are not read
     * @param range ends where the stream or partition does, or before; that of a stream may end
     *     later if it is read forwards
     * @param count about how many events will be looked at
     * @param endsEarly whether the range may end before its last number
     */
    EventScanner(
            FrameCursor cursor,
            SegmentTimes times,
            ScanRange range,
            long count,
            boolean endsEarly) {
        this.cursor = cursor;
        this.times = times;
        this.selector = EventMatcher.of(range.selection());
        this.range = range;
        this.step = range.isBackwards() ? -1 : 1;
        this.number = range.isBackwards() ? range.last() : range.first();
        this.looksAhead = endsEarly && !isSelective();
        this.nextPlaceCount = Math.clamp(count, 1, MAX_PLACES - 1) + (looksAhead ? 1 : 0);
        this.places = new long[isSelective() ? MAX_PLACES : nextPlaceCount];
    }

    /**
     * Looks up frames of consecutive numbers.
     *
     * @param found takes them; {@link FrameLocation#NONE} for numbers that the index does not have
     */
    abstract void locate(long first, long[] found, int count) throws IOException;

    /**
     * Moves the cursor to an event.
     *
     * @return its number, or the one to go on at if it is lost or may not be seen
     */
    abstract long moveTo(long place, long wanted) throws IOException;

    /**
     * Looks up the last number up to this one.
     *
     * @return -1 if there is none
     */
    abstract long lastUpTo(long wanted, FoundEvent found) throws IOException;

    /** Number to go on at if the index lacks one; the same if it may have come since. */
    abstract long behindMissing(long missing) throws IOException;

    final boolean isBackwards() {
        return range.isBackwards();
    }

    /** The version or sequence that comes next. */
    final long number() {
        return number;
    }

    /** Whether the range has this number; there need not be an event. */
    final boolean isInRange() {
        return range.contains(number);
    }

    /** Goes on to the next number. */
    final void advance() {
        number += step;
    }

    /**
     * Moves the cursor to the event of {@link #number}.
     *
     * @return false if there is none to be seen; the walk has gone on then
     */
    final boolean look() throws IOException {
        long wanted = number;
        long place = place();
        if (place == FrameLocation.NONE) {
            number = behindMissing(wanted);
            placeCount = 0;
            return false;
        } else if (isWorthReading(FrameLocation.segmentNumber(place))) {
            cursor.touch(places, (int) Math.abs(wanted - placesStart), placeCount);
            number = moveTo(place, wanted);
        } else {
            number = behindSegment(wanted);
        }
        return number == wanted;
    }

    /** Whether a segment may have events that are wanted. */
    private boolean isWorthReading(int segment) {
        if (segment != judgedSegment) {
            judgedSegment = segment;
            isJudgedWorthReading = selector.mayMatch(times, segment);
        }
        return isJudgedWorthReading;
    }

    /** Whether the event that the cursor stands at is wanted. */
    final boolean isSelected() {
        return selector.matches(cursor);
    }

    /** See {@link EventMatcher#costOf}; of the event that the cursor stands at. */
    final int cost() {
        return selector.costOf(cursor);
    }

    /** Whether existing events may be passed over. */
    final boolean isSelective() {
        return !selector.isEverything();
    }

    /**
     * Whether only a look at the next event tells if there is more after a full page. Otherwise
     * each further number of the range stands for more, and a damaged event cannot fail the page
     * before it.
     */
    final boolean looksAhead() {
        return looksAhead;
    }

    /** Next number, in the walk's direction, outside of this one's segment. */
    private long behindSegment(long wanted) throws IOException {
        FoundEvent found = new FoundEvent();
        if (lastUpTo(wanted, found) != wanted) {
            return wanted + step; // it has expired since its place was looked up
        }
        return isBackwards() ? found.firstInSegment() - 1 : found.lastInSegment() + 1;
    }

    private long place() throws IOException {
        long next = (number - placesStart) * step;
        if (next < 0 || next >= placeCount) {
            lookUpPlaces();
            next = 0;
        }
        return places[(int) next];
    }

    private void lookUpPlaces() throws IOException {
        long distance = isBackwards() ? number - range.first() : range.last() - number;
        placeCount = (int) Math.min(nextPlaceCount - 1, distance) + 1;
        placesStart = number;
        nextPlaceCount = Math.min(2 * nextPlaceCount, places.length);
        if (isBackwards()) {
            locate(number - placeCount + 1, places, placeCount);
            reverse(places, placeCount);
        } else {
            locate(number, places, placeCount);
        }
    }

    private static void reverse(long[] numbers, int count) {
        for (int i = 0, j = count - 1; i < j; i++, j--) {
            long first = numbers[i];
            numbers[i] = numbers[j];
            numbers[j] = first;
        }
    }
}
