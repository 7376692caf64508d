package io.sierra.cluster.sim;

import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** Entries of a log that are still as they were, though an order behind them names them. */
final class PendingErasures {
    /** Index of the first order, by that of the entry. */
    private final NavigableMap<Long, Long> orders = new TreeMap<>();

    /** Index up to which orders are confirmed. */
    private long confirmed;

    /** Index up to which orders were in the log at the start, and may have been followed before. */
    private long inherited;

    /** Begins anew with what the disk knows. */
    void start(long watermark, long end) {
        confirmed = watermark;
        inherited = end;
    }

    void add(long index, long order) {
        orders.putIfAbsent(index, order);
    }

    /** Forgets the entry behind this end, which is replaced, and what it erases. */
    void cut(long end, long erases) {
        inherited = Math.min(inherited, end);
        if (erases > 0) {
            orders.remove(erases, end + 1);
        }
    }

    void confirm(long watermark) {
        confirmed = watermark;
    }

    /** Whether readers get no content (X1). */
    boolean isHidden(long index) {
        Long order = orders.get(index);
        return order != null && order <= Math.max(confirmed, inherited);
    }

    /** Whether a confirmed order names this entry (X3). */
    boolean isConfirmed(long index) {
        Long order = orders.get(index);
        return order != null && order <= confirmed;
    }

    /** Entries before {@code end} that are to be rewritten, as their orders are confirmed (X3). */
    List<Long> confirmedIn(long first, long end) {
        return orders.isEmpty() || orders.lastKey() < first
                ? List.of()
                : orders.subMap(first, end).entrySet().stream()
                        .filter(erasure -> erasure.getValue() <= confirmed)
                        .map(Map.Entry::getKey)
                        .toList();
    }

    /** Forgets an entry that has been rewritten. */
    void done(long index) {
        orders.remove(index);
    }
}
