package io.sierra.server.commands.feed;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Events that are read ahead for a consumer's next {@code EFEED} request while the current reply is
 * sent. The next request still merges the partitions as they are then, and reuses only the events
 * that are unchanged.
 *
 * <p>Thread-safe: the preparing thread starts at the last partition and the request at the first,
 * so an early request shares the work, and waits for at most one local read.
 */
final class PrefetchedPage {
    static final PrefetchedPage NONE = new PrefetchedPage(List.of());

    private final Map<Integer, PartitionCursor> cursors = new ConcurrentHashMap<>();

    PrefetchedPage(Collection<PartitionCursor> unfinished) {
        unfinished.forEach(cursor -> cursors.put(cursor.partitionId(), cursor));
    }

    /** Call once, on the thread that has merged the previous page. */
    void readAhead() {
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
