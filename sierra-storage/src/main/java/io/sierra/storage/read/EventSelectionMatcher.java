package io.sierra.storage.read;

import io.sierra.protocol.event.EventSelection;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Tests events against an {@link EventSelection}. Not thread-safe. */
final class EventSelectionMatcher {
    private static final EventSelectionMatcher EVERYTHING =
            new EventSelectionMatcher(EventSelection.ALL);

    private final boolean isEverything;
    private final long fromNanos;

    /** Latest matching timestamp; inclusive, so that the maximum needs no overflow. */
    private final long lastNanos;

    private final @Nullable EventNameFilter names;
    private final @Nullable TextSearch search;

    static EventSelectionMatcher of(EventSelection selection) {
        return selection.isEverything() ? EVERYTHING : new EventSelectionMatcher(selection);
    }

    private EventSelectionMatcher(EventSelection selection) {
        isEverything = selection.isEverything();
        fromNanos = TimeUnit.MILLISECONDS.toNanos(selection.fromMillis());
        lastNanos =
                selection.toMillis() == Long.MAX_VALUE
                        ? Long.MAX_VALUE
                        : TimeUnit.MILLISECONDS.toNanos(selection.toMillis()) - 1;
        names = selection.names().isEmpty() ? null : new EventNameFilter(selection.names());
        search = selection.hasText() ? new TextSearch(selection.text()) : null;
    }

    boolean isEverything() {
        return isEverything;
    }

    boolean matches(EventView event) {
        return isEverything
                || (fromNanos <= event.timestampNanos()
                        && event.timestampNanos() <= lastNanos
                        && (names == null || names.matches(event))
                        && (search == null || search.matches(event)));
    }

    /** Returns how much of a page's {@link ScanRange#MAX_LOOKED_AT} budget an event consumes. */
    int costOf(EventView event) {
        return search == null ? 1 : TextSearch.costOf(event);
    }

    /** Returns true if events with times in this inclusive range may match. */
    boolean mayMatch(long earliestNanos, long latestNanos) {
        return earliestNanos <= lastNanos && fromNanos <= latestNanos;
    }

    /**
     * Returns true if a segment may contain matching events, or its time range is unknown. A time
     * range omits corrupt frames, so a scan of all times visits every segment, and reports them.
     */
    boolean mayMatch(SegmentTimeRanges times, int segmentNumber) {
        return (fromNanos <= 0 && lastNanos == Long.MAX_VALUE)
                || times.get(segmentNumber)
                        .map(range -> range.overlaps(fromNanos, lastNanos))
                        .orElse(true);
    }
}
