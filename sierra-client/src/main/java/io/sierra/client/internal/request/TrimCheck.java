package io.sierra.client.internal.request;

import io.sierra.client.ExpiredEventsException;

/**
 * Makes one run of a query throw {@link ExpiredEventsException} where the server has omitted
 * trimmed events. The methods may block.
 */
public interface TrimCheck {
    /** The check of a query that allows trimmed events. */
    TrimCheck NONE = (page, limit) -> {};

    /** Checks a page before up to {@code limit} of its events are returned. */
    void beforePage(ScanPage page, long limit);

    /** Checks the end of the range, if the query has not reached its limit. */
    default void atEnd() {}
}
