package io.sierra.server.commands.feed;

import io.sierra.cluster.subscription.EventFilter;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import java.io.IOException;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/** Reads the event headers of one partition in batches, for one page. */
final class PartitionCursor {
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
    private final ArrayDeque<EventHeader> buffer = new ArrayDeque<>();

    /** Copies of some of the selected events in {@link #buffer}, in the same order. */
    private final ArrayDeque<EventCopy> copies = new ArrayDeque<>();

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
            CopyBudget copyBudget) {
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

    long position() {
        return position;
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
        EventHeader head = isSortTimeCached() ? lookahead.cachedHead(position) : null;
        if (head == null) {
            head = peek();
        }
        if (head == null) {
            return false;
        }
        lookahead.cacheHead(position, head);
        sortTime = lookahead.sortTime(head, reader, end);
        return true;
    }

    /** Returns true if {@link #updateSortTime} did not have to read the partition. */
    boolean isSortTimeCached() {
        return readCount == 0;
    }

    /** Returns the next event without passing it, or null at the end. */
    @Nullable EventHeader peek() throws IOException {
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
                            this::add);
            if (!hasMore || unread == batchEnd) {
                unread = end;
            }
        }
        return buffer.peek();
    }

    private boolean add(EventView event) {
        EventHeader header =
                filter.matches(event)
                        ? EventHeader.ofSelected(event, share)
                        : EventHeader.of(event);
        buffer.add(header);
        EventCopy copy = header.isSelected() ? copyBudget.tryCopy(event, header.sizeBytes()) : null;
        if (copy != null) {
            copies.add(copy);
        }
        unread = header.sequence() + 1;
        readCount++;
        batchBytes += header.sizeBytes();
        return batchBytes < share.bytes();
    }

    /** Hands over the copy of the event that {@link #peek} returned, if there is one. */
    @Nullable EventCopy takeCopy(EventHeader event) {
        EventCopy first = copies.peek();
        return first != null && first.partitionSequence() == event.sequence()
                ? copies.remove()
                : null;
    }

    /** Passes the event that {@link #peek} returned. */
    void advance() {
        last = buffer.remove();
        position = last.sequence() + 1;
    }
}
