package io.sierra.protocol.event;

import java.util.List;

/**
 * A filter on the timestamp, name and contents of events.
 *
 * @param fromMillis earliest timestamp since 1970, inclusive
 * @param toMillis end of the timestamp range, exclusive
 * @param names accepted event names in UTF-8; empty for all
 * @param text case-insensitive text that the name, stream id, event id, payload or metadata must
 *     contain; empty for all
 */
public record EventSelection(long fromMillis, long toMillis, List<byte[]> names, String text) {
    public static final EventSelection ALL =
            new EventSelection(Long.MIN_VALUE, Long.MAX_VALUE, List.of());

    public EventSelection {
        names = List.copyOf(names);
    }

    /** Creates a filter on timestamp and event name. */
    public EventSelection(long fromMillis, long toMillis, List<byte[]> names) {
        this(fromMillis, toMillis, names, "");
    }

    /** Creates a filter on timestamp only. */
    public EventSelection(long fromMillis, long toMillis) {
        this(fromMillis, toMillis, List.of());
    }

    /** Returns a copy of this filter that searches for the given text. */
    public EventSelection containing(String newText) {
        return new EventSelection(fromMillis, toMillis, names, newText);
    }

    public boolean hasText() {
        return !text.isEmpty();
    }

    public boolean isEverything() {
        return fromMillis == Long.MIN_VALUE
                && toMillis == Long.MAX_VALUE
                && names.isEmpty()
                && !hasText();
    }
}
