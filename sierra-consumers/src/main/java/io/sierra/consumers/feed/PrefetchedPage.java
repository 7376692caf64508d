package io.sierra.consumers.feed;

import io.sierra.cluster.remote.NodeReader;
import io.sierra.storage.resources.HeapBudgetPlan.Share;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Events that are read ahead for a consumer's next {@code EFEED} request while the current reply is
 * sent. The next request still merges the partitions as they are then, and reuses only the events
 * that are unchanged.
 *
 * <p>Thread-safe: the preparing thread starts at the last partition and the request at the first,
 * so an early request shares the work, and waits for at most one local read.
 */
public final class PrefetchedPage {
    public static final PrefetchedPage NONE = new PrefetchedPage(List.of(), 0, null);

    private final Map<Integer, PartitionCursor> cursors = new ConcurrentHashMap<>();
    private final long cursorBytes;
    private final @Nullable NodeReader remoteEvents;

    /**
     * Creates the page.
     *
     * @param cursorBytes the most heap that the cursors may fill
     * @param remoteEvents see {@link NodeReader#transferPrefetchedEvents}
     */
    PrefetchedPage(
            Collection<PartitionCursor> unfinished,
            long cursorBytes,
            @Nullable NodeReader remoteEvents) {
        unfinished.forEach(cursor -> cursors.put(cursor.partitionId(), cursor));
        this.cursorBytes = cursorBytes;
        this.remoteEvents = remoteEvents;
    }

    public long heapBytes() {
        return cursorBytes + (remoteEvents == null ? 0 : Share.PREFETCH_PER_FEED_PAGE.limitBytes());
    }

    /** Returns the reader with the unused events from other nodes, or null if there are none. */
    public @Nullable NodeReader remoteEvents() {
        return remoteEvents;
    }

    /** Call once, on the thread that has merged the previous page. */
    public void readAhead() {
        for (Integer id : cursors.keySet().stream().sorted(Comparator.reverseOrder()).toList()) {
            cursors.computeIfPresent(
                    id,
                    (_, cursor) -> {
                        cursor.readAhead();
                        return cursor;
                    });
        }
    }

    /** Moves the prepared events of a partition to a cursor of the next page. */
    void handOverTo(PartitionCursor next) {
        PartitionCursor previous = cursors.remove(next.partitionId());
        if (previous != null) {
            next.continueFrom(previous);
        }
    }
}
