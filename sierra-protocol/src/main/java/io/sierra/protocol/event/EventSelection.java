package io.sierra.protocol.event;

import java.util.List;

/**
 * Selection of events by what they are, not by where they stand.
 *
 * @param fromMillis time of an event since 1970, inclusive
 * @param toMillis exclusive
 * @param names in UTF-8; empty: all
 * @param text that name, stream id, event id, payload or metadata contain, in any case; empty: all
 */
public record EventSelection(long fromMillis, long toMillis, List<byte[]> names, String text) {
    /** Every event. */
    public static final EventSelection ALL =
            new EventSelection(Long.MIN_VALUE, Long.MAX_VALUE, List.of());

    public EventSelection {
        names = List.copyOf(names);
    }

    /** Events of a time and of these names, whatever they contain. */
    public EventSelection(long fromMillis, long toMillis, List<byte[]> names) {
        this(fromMillis, toMillis, names, "");
    }

    /** Events of a time, whatever their name. */
    public EventSelection(long fromMillis, long toMillis) {
        this(fromMillis, toMillis, List.of());
    }

    /** The same with another text. */
    public EventSelection containing(String newText) {
        return new EventSelection(fromMillis, toMillis, names, newText);
    }

    /** Whether it looks for a text. */
    public boolean hasText() {
        return !text.isEmpty();
    }

    /** Whether it leaves no event out. */
    public boolean isEverything() {
        return fromMillis == Long.MIN_VALUE
                && toMillis == Long.MAX_VALUE
                && names.isEmpty()
                && !hasText();
    }
}
