package io.sierra.server.commands.feed;

import io.sierra.cluster.subscription.EventFilter;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.internal.SelectiveVisitor;
import io.sierra.storage.selection.internal.IndexQuery;
import java.io.IOException;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/** Reads the event headers of one partition in batches, for one page. */
final class PartitionCursor implements SelectiveVisitor {
    private static final int MIN_BATCH = 2;
    private static final int MAX_BATCH = 1_024;

    private final int partitionId;
    private final long end;
    private final EventReader reader;
    private final EventFilter filter;
    private final PartitionLookahead lookahead;

    /** The partition's share of a page, which is the size of the first batch. */
    private final PageLimit share;

    private final CopyBudget copyBudget;
    private final PageGaps pageGaps;
    private final ArrayDeque<Step> buffer = new ArrayDeque<>();

    /**
     * An event, and what lies between the previous event and this event.
     *
     * @param copy null if the event is not selected, or must be read again
     * @param gaps the sequences without an event; null if there are none
     * @param followsSkip true if the index has skipped sequences
     */
    record Step(
            EventHeader header,
            @Nullable EventCopy copy,
            PageGaps.@Nullable Range gaps,
            boolean followsSkip) {}

    // What the read has passed since the last event in the buffer.
    private PageGaps.@Nullable Range gaps;
    private boolean hasSkipped;

    /** The first sequence that has not been read into the buffer. */
    private long unread;

    private long readCount;
    private long batchBytes;

    /** The first sequence that the page has not passed. */
    private long position;

    /** The last event that the page has passed; null if there is none. */
    private @Nullable EventHeader last;

    private long sortTime;

    PartitionCursor(
            int partitionId,
            long position,
            long end,
            EventReader reader,
            EventFilter filter,
            PartitionLookahead lookahead,
            PageLimit share,
            CopyBudget copyBudget,
            PageGaps pageGaps) {
        this.pageGaps = pageGaps;
        this.partitionId = partitionId;
        this.position = position;
        this.unread = position;
        this.end = end;
        this.reader = reader;
        this.filter = filter;
        this.lookahead = lookahead;
        this.share = share;
        this.copyBudget = copyBudget;
    }

    int partitionId() {
        return partitionId;
    }

    @Nullable EventHeader last() {
        return last;
    }

    /** Returns the time that {@link #updateSortTime} computed. */
    long sortTime() {
        return sortTime;
    }

    /**
     * Computes the sort time of the next transaction; returns false if there is none. Until the
     * first {@link #peek}, the time may come from the cache and be too early.
     */
    boolean updateSortTime() throws IOException {
        EventHeader head =
                isSortTimeCached() ? lookahead.cachedHead(position, pageGaps.orderQuery()) : null;
        if (head == null) {
            Step next = peek();
            if (next == null) {
                return false;
            }
            head = next.header();
        }
        lookahead.cacheHead(position, pageGaps.orderQuery(), head);
        sortTime = lookahead.sortTime(head, reader, end);
        return true;
    }

    /** Returns true if {@link #updateSortTime} did not have to read the partition. */
    boolean isSortTimeCached() {
        return readCount == 0;
    }

    /** Returns the next event without passing it, or null at the end. */
    @Nullable Step peek() throws IOException {
        if (buffer.isEmpty() && unread < end) {
            long count = readCount == 0 ? share.events() + 1 : readCount / 4;
            batchBytes = 0;
            long batchEnd = unread;
            boolean hasMore =
                    reader.scanPartition(
                            partitionId,
                            unread,
                            end - 1,
                            reader.isPrefetched(partitionId, unread)
                                    ? 1
                                    : Math.clamp(count, MIN_BATCH, MAX_BATCH),
                            end,
                            this);
            if (!hasMore || unread == batchEnd) {
                unread = end;
            }
        }
        return buffer.peek();
    }

    @Override
    public IndexQuery query() {
        return pageGaps.query();
    }

    @Override
    public boolean onSkipped(long first, long skippedEnd) {
        addGapBefore(first);
        unread = skippedEnd;
        hasSkipped = true;
        return true;
    }

    private void addGapBefore(long sequence) {
        if (sequence > unread) {
            gaps = PageGaps.Range.join(gaps, new PageGaps.Range(unread, sequence));
        }
    }

    @Override
    public boolean onEvent(EventView event) {
        EventHeader header =
                filter.matches(event)
                        ? EventHeader.ofSelected(event, share)
                        : EventHeader.of(event);

        EventCopy copy = header.isSelected() ? copyBudget.tryCopy(event, header.sizeBytes()) : null;
        addGapBefore(header.sequence());
        buffer.add(new Step(header, copy, gaps, hasSkipped));
        gaps = null;
        hasSkipped = false;
        unread = header.sequence() + 1;
        readCount++;
        batchBytes += header.sizeBytes();
        return batchBytes < share.bytes();
    }

    /** Passes the event that {@link #peek} returned. */
    void advance() {
        last = buffer.remove().header();
        position = last.sequence() + 1;
    }
}
