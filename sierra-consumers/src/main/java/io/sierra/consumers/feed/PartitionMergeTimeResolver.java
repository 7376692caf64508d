package io.sierra.consumers.feed;

import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.ScanSkipBudget;
import io.sierra.storage.read.ScanSkipPolicy;
import io.sierra.storage.selection.IndexQuery;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Computes the timestamp by which a partition's next transaction is sorted into the feed, which
 * merges all partitions by time. A timestamp that a client supplied is capped at the next
 * server-assigned timestamp in the partition, so this class reads ahead, and caches what it finds.
 */
final class PartitionMergeTimeResolver {
    /** How many sequences are searched for a server-assigned time: a page of the default size. */
    private static final int WINDOW = 2_048;

    /** How many sequences a search may skip with the index. */
    private static final int MAX_SKIPPED = 1 << 20;

    /** A search ends early after this much data, which bounds the time that a page takes. */
    private static final long MAX_SEARCH_BYTES = 4L << 20;

    private final int partitionId;

    /** The first event at or after {@link #headPosition} when the last page ended. */
    private @Nullable FeedEventHeader head;

    private long headPosition;

    /** The query under which {@link #head} was the first event. */
    private IndexQuery headQuery = IndexQuery.ALL;

    /** No event in this half-open range of sequences has a server-assigned time. */
    private long searchedFrom;

    private long searchedTo;

    /** The event at {@link #searchedTo} if it has a server-assigned time; otherwise null. */
    private @Nullable FeedEventHeader found;

    /** After a search that ended early, the sequence from which the next search may start. */
    private long nextSearch;

    PartitionMergeTimeResolver(int partitionId) {
        this.partitionId = partitionId;
    }

    /** Returns the first event from a position if it is cached. The event may have expired. */
    @Nullable FeedEventHeader cachedHead(long position, IndexQuery query) {
        return position == headPosition && headQuery.covers(query) ? head : null;
    }

    void cacheHead(long position, IndexQuery query, FeedEventHeader event) {
        headQuery = query;
        headPosition = position;
        head = event;
    }

    /**
     * Returns the sort time of the transaction that starts with an event: its first server-assigned
     * time, if any. A client's time sorts no later than the partition's next server-assigned time,
     * so that an event dated in the future does not hold the partition back.
     */
    long sortTime(FeedEventHeader first, EventReader reader, long end) throws IOException {
        if (first.isSkippedState()) {
            return Long
                    .MIN_VALUE; // or a user created before an import would delay the older events
        }
        if (first.hasServerTime()) {
            return first.timestampNanos();
        }
        FeedEventHeader next = nextWithServerTime(first.sequence(), reader, end);
        if (next == null) {
            return first.timestampNanos();
        }
        return next.isInTransactionOf(first)
                ? next.timestampNanos()
                : Math.min(first.timestampNanos(), next.timestampNanos());
    }

    private @Nullable FeedEventHeader nextWithServerTime(
            long sequence, EventReader reader, long end) throws IOException {
        if (sequence < searchedFrom || sequence > searchedTo) {
            searchedFrom = sequence;
            searchedTo = sequence;
            nextSearch = sequence;
            found = null;
        }
        if (found == null
                && sequence >= nextSearch
                && searchedTo < Math.min(end, sequence + 1 + WINDOW)) {
            search(sequence, reader, end);
        }
        return found;
    }

    /** Searches further than necessary, so that the next events need no read of their own. */
    private void search(long sequence, EventReader reader, long end) throws IOException {
        Search search = new Search(sequence, Math.min(end, sequence + WINDOW + WINDOW / 4));
        ScanRange range =
                ScanRange.ascending(searchedTo, Math.min(end, sequence + MAX_SKIPPED) - 1);
        long next = searchedTo;
        // Another node may pause before the end of the window.
        for (boolean isPaused = true; isPaused && next < search.end; ) {
            long count = search.end - next;
            ScanSkipPolicy skips =
                    ScanSkipPolicy.of(IndexQuery.SERVER_TIMES, search::onSkipped)
                            .withBudget(new ScanSkipBudget(count));
            next = reader.scanPartition(partitionId, range.from(next), count, end, skips, search);
            isPaused = next != ScanRange.NO_MORE && search.wantsMore;
        }
        if (search.bytes >= MAX_SEARCH_BYTES) {
            nextSearch = sequence + (searchedTo - sequence) / 2;
        } else if (found == null) {
            searchedTo = Math.max(searchedTo, search.end);
        }
    }

    /** Searches a half-open range. Only a skip of the index extends beyond the range. */
    private final class Search implements EventVisitor {
        final long first;
        final long end;
        long bytes;
        boolean wantsMore = true;

        Search(long first, long end) {
            this.first = first;
            this.end = end;
        }

        boolean onSkipped(long firstSkipped, long skippedEnd) {
            searchedTo = skippedEnd;
            wantsMore = searchedTo < end;
            return wantsMore;
        }

        @Override
        public boolean onEvent(EventView event) {
            if (event.partitionSequence() >= end) {
                searchedTo = event.partitionSequence();
                wantsMore = false;
                return false;
            }
            FeedEventHeader header = FeedEventHeader.of(event);
            found = header.hasServerTime() ? header : null;
            searchedTo = header.sequence() + (found == null ? 1 : 0);
            bytes += header.sequence() == first ? 0 : header.sizeBytes();
            wantsMore = found == null && bytes < MAX_SEARCH_BYTES && searchedTo < end;
            return wantsMore;
        }
    }
}
