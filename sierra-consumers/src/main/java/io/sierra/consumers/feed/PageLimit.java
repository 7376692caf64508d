package io.sierra.consumers.feed;

/**
 * The maximum number of events and bytes in one {@code EFEED} reply. A reply exceeds {@code bytes}
 * only if it has a single event.
 */
public record PageLimit(long events, long bytes) {
    public PageLimit withEvents(long count) {
        return new PageLimit(count, bytes);
    }

    PageLimit dividedBy(int parts) {
        return new PageLimit(
                Math.min(events, bytes / FeedEventHeader.FIXED_BYTES) / parts, bytes / parts);
    }
}
