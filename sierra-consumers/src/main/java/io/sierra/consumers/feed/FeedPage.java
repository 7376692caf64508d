package io.sierra.consumers.feed;

import io.sierra.protocol.consumer.FeedToken;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The events that {@link FeedMerger} has chosen for one reply (page) of the feed, which merges all
 * partitions by time.
 *
 * @param events the events to deliver, in order
 * @param token the positions after the page, which also pass the events that were filtered out
 * @param isCaughtUp true if the page reaches the end of all partitions
 * @param skipsExpired true if the page passes a sequence whose application event has expired
 */
public record FeedPage(
        List<Entry> events, FeedToken token, boolean isCaughtUp, boolean skipsExpired) {
    /** An event of the page; {@code encoded} is null if the event must be read again. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    public record Entry(
            int partitionId, long sequence, byte @Nullable [] encoded, boolean isRetry) {}
}
