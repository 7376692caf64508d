package io.sierra.cluster.subscription;

/**
 * A text search that restricts the events of a poll.
 *
 * @param text the text that events must contain; empty for no search
 * @param isAfterFilter whether to search only events that pass the poll's filter, so that neither
 *     positions nor timing reveal hidden contents. Otherwise the node with the events searches
 */
public record PollSearch(String text, boolean isAfterFilter) {
    public static final PollSearch NONE = new PollSearch("", /* isAfterFilter= */ false);
}
