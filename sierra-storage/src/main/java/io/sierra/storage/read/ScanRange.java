package io.sierra.storage.read;

import io.sierra.protocol.event.EventSelection;
import io.sierra.storage.erase.TombstoneSet;

/**
 * The range, direction and filter of a stream or partition scan.
 *
 * @param first lowest version or sequence, inclusive
 * @param last highest version or sequence, inclusive; the range is empty if below {@code first}
 * @param isBackwards true to scan from {@code last} down to {@code first}
 * @param selection the filter; a filtered scan examines a limited number of events, and so may
 *     return a short page
 * @param startMillis the consumer's start: the scan ignores deliverable trims at or after this time
 */
public record ScanRange(
        long first, long last, boolean isBackwards, EventSelection selection, long startMillis) {
    /** The start of a scan from which every trim hides its events. */
    public static final long NO_START = TombstoneSet.NO_START;

    /** Returned by a scan when the range has no more events. */
    public static final long NO_MORE = -1;

    /** Maximum number of events that a filtered scan examines for one page. */
    public static final int MAX_LOOKED_AT = 10_000;

    /** Creates a range without a start. */
    public ScanRange(long first, long last, boolean isBackwards, EventSelection selection) {
        this(first, last, isBackwards, selection, NO_START);
    }

    /** Creates a range without a filter. */
    public ScanRange(long first, long last, boolean isBackwards) {
        this(first, last, isBackwards, EventSelection.ALL);
    }

    /** Returns the unfiltered range from {@code first} up to and including {@code last}. */
    public static ScanRange ascending(long first, long last) {
        return new ScanRange(first, last, /* isBackwards= */ false);
    }

    public boolean contains(long number) {
        return first <= number && number <= last;
    }

    /** Returns the remainder of this range from {@code next} on, in scan direction. */
    public ScanRange from(long next) {
        return isBackwards
                ? new ScanRange(first, next, isBackwards, selection, startMillis)
                : new ScanRange(next, last, isBackwards, selection, startMillis);
    }

    public ScanRange selecting(EventSelection newSelection) {
        return new ScanRange(first, last, isBackwards, newSelection, startMillis);
    }

    /** Returns this range with an earlier start, or unchanged if its own start is earlier. */
    public ScanRange since(long millis) {
        return millis >= startMillis
                ? this
                : new ScanRange(first, last, isBackwards, selection, millis);
    }

    public boolean hasStart() {
        return startMillis != NO_START;
    }

    /** Returns this range, limited to the numbers at or below {@code newLast}. */
    ScanRange upTo(long newLast) {
        return last <= newLast
                ? this
                : new ScanRange(first, newLast, isBackwards, selection, startMillis);
    }
}
