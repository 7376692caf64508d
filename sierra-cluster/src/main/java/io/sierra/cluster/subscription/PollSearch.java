package io.sierra.cluster.subscription;

/**
 * The text that events of a poll have to contain.
 *
 * @param text empty: none
 * @param isAfterFilter whether only events that the poll's filter lets through may be searched, so
 *     that neither positions nor time tell what the others contain. Otherwise the node that has the
 *     events searches them
 */
public record PollSearch(String text, boolean isAfterFilter) {
    /** No search. */
    public static final PollSearch NONE = new PollSearch("", /* isAfterFilter= */ false);
}
