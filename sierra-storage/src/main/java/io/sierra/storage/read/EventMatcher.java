package io.sierra.storage.read;

import io.sierra.protocol.event.EventSelection;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Tells the events of an {@link EventSelection}. For one thread. */
final class EventMatcher {
    private static final EventMatcher EVERYTHING = new EventMatcher(EventSelection.ALL);

    private final boolean isEverything;
    private final long fromNanos;

    /** Inclusive, so that the largest time needs no end after it. */
    private final long lastNanos;

    private final @Nullable EventNames names;
    private final @Nullable TextSearch search;

    static EventMatcher of(EventSelection selection) {
        return selection.isEverything() ? EVERYTHING : new EventMatcher(selection);
    }

    private EventMatcher(EventSelection selection) {
        isEverything = selection.isEverything();
        fromNanos = TimeUnit.MILLISECONDS.toNanos(selection.fromMillis());
        lastNanos =
                selection.toMillis() == Long.MAX_VALUE
                        ? Long.MAX_VALUE
                        : TimeUnit.MILLISECONDS.toNanos(selection.toMillis()) - 1;
        names = selection.names().isEmpty() ? null : new EventNames(selection.names());
        search = selection.hasText() ? new TextSearch(selection.text()) : null;
    }

    boolean isEverything() {
        return isEverything;
    }

    boolean matches(EventView event) {
        return isEverything
                || (fromNanos <= event.timestampNanos()
                        && event.timestampNanos() <= lastNanos
                        && (names == null || names.contain(event))
                        && (search == null || search.isIn(event)));
    }

    /** For how many of {@link ScanRange#MAX_LOOKED_AT} an event counts. */
    int costOf(EventView event) {
        return search == null ? 1 : TextSearch.costOf(event);
    }

    /** Whether a segment may have such events; true if its times are not known. */
    boolean mayMatch(SegmentTimes times, int segmentNumber) {
        return isEverything
                || times.of(segmentNumber)
                        .map(range -> range.overlaps(fromNanos, lastNanos))
                        .orElse(true);
    }
}
