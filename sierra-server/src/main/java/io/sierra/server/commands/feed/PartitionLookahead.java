package io.sierra.server.commands.feed;

import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Computes the time by which a partition's next transaction is sorted, and caches the reads. */
final class PartitionLookahead {
    /** How many sequences are searched for a server-assigned time: a page of the default size. */
    private static final int WINDOW = 2_048;

    private final int partitionId;

    /** The first event at or after {@link #headPosition} when the last page ended. */
    private @Nullable EventHeader head;

    private long headPosition;

    /** No event in this half-open range of sequences has a server-assigned time. */
    private long searchedFrom;

    private long searchedTo;

    /** The event at {@link #searchedTo} if it has a server-assigned time; otherwise null. */
    private @Nullable EventHeader found;

    PartitionLookahead(int partitionId) {
        this.partitionId = partitionId;
    }

    /** Returns the first event from a position if it is cached. The event may have expired. */
    @Nullable EventHeader cachedHead(long position) {
        return position == headPosition ? head : null;
    }

    void cacheHead(long position, EventHeader event) {
        headPosition = position;
        head = event;
    }

    /**
     * Returns the sort time of the transaction that starts with an event: its first server-assigned
     * time, if any. A client's time sorts no later than the partition's next server-assigned time,
     * so that an event dated in the future does not hold the partition back.
     */
    long sortTime(EventHeader first, EventReader reader, long end) throws IOException {
        if (first.hasServerTime()) {
            return first.timestampNanos();
        }
        EventHeader next = nextWithServerTime(first.sequence(), reader, end);
        if (next == null) {
            return first.timestampNanos();
        }
        return next.isInTransactionOf(first)
                ? next.timestampNanos()
                : Math.min(first.timestampNanos(), next.timestampNanos());
    }

    private @Nullable EventHeader nextWithServerTime(long sequence, EventReader reader, long end)
            throws IOException {
        if (sequence < searchedFrom || sequence > searchedTo) {
            searchedFrom = sequence;
            searchedTo = sequence;
            found = null;
        }
        if (found == null && searchedTo < Math.min(end, sequence + 1 + WINDOW)) {
            // Search further than necessary, so that the next events need no read of their own.
            long searchEnd = Math.min(end, sequence + WINDOW + WINDOW / 4);
            var _ =
                    reader.scanPartition(
                            partitionId,
                            searchedTo,
                            searchEnd - 1,
                            Long.MAX_VALUE,
                            end,
                            this::examine);
            if (found == null) {
                searchedTo = searchEnd;
            }
        }
        return found;
    }

    private boolean examine(EventView event) {
        EventHeader header = EventHeader.of(event);
        searchedTo = header.sequence();
        found = header.hasServerTime() ? header : null;
        return found == null;
    }
}
