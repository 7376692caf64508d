package io.sierra.storage.read;

import io.sierra.protocol.event.EventSelection;

/**
 * Wanted events of a stream or a partition, and their order.
 *
 * @param first smallest version or sequence, inclusive
 * @param last largest one, inclusive; there are none if it is less than the first
 * @param isBackwards from the last down to the first
 * @param selection which events of these are wanted. If that is not every event, a scan looks at a
 *     limited number, so that it may end before it has found as many as it should
 */
public record ScanRange(long first, long last, boolean isBackwards, EventSelection selection) {
    /** Result of a scan if the range has no more events. */
    public static final long NO_MORE = -1;

    /** Most events that are looked at for a page if not all of them are wanted. */
    public static final int MAX_LOOKED_AT = 10_000;

    /** All events with these numbers. */
    public ScanRange(long first, long last, boolean isBackwards) {
        this(first, last, isBackwards, EventSelection.ALL);
    }

    public boolean contains(long number) {
        return first <= number && number <= last;
    }

    /** Rest of the range from one of its numbers on, in its direction. */
    public ScanRange from(long next) {
        return isBackwards
                ? new ScanRange(first, next, isBackwards, selection)
                : new ScanRange(next, last, isBackwards, selection);
    }

    /** The same range with another selection. */
    public ScanRange selecting(EventSelection newSelection) {
        return new ScanRange(first, last, isBackwards, newSelection);
    }

    /** The same range without numbers above this one. */
    ScanRange upTo(long newLast) {
        return last <= newLast ? this : new ScanRange(first, newLast, isBackwards, selection);
    }
}
