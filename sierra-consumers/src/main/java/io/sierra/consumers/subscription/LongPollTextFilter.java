package io.sierra.consumers.subscription;

/**
 * A text filter for a long poll, which then returns only events that contain the text.
 *
 * @param text the text that events must contain; empty for no search
 * @param isAfterFilter whether to search only events that pass the poll's filter, so that neither
 *     positions nor timing reveal hidden contents. Otherwise the node with the events searches
 */
public record LongPollTextFilter(String text, boolean isAfterFilter) {
    public static final LongPollTextFilter NONE =
            new LongPollTextFilter("", /* isAfterFilter= */ false);
}
