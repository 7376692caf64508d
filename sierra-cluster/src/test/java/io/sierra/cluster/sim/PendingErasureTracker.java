package io.sierra.cluster.sim;

import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** Tracks the entries of a simulated log that a tombstone covers but that are not yet compacted. */
final class PendingErasureTracker {
    /** By entry index: the index of the first tombstone that covers the entry. */
    private final NavigableMap<Long, Long> tombstones = new TreeMap<>();

    /** The commit index. */
    private long confirmed;

    /** Log end at startup; tombstones up to here may have been applied before the restart. */
    private long inherited;

    /** Resets the state from the recovered commit index and log end. */
    void start(long watermark, long end) {
        confirmed = watermark;
        inherited = end;
    }

    void add(long index, long tombstone) {
        tombstones.putIfAbsent(index, tombstone);
    }

    /** Drops the tombstone at {@code end + 1}, which is being overwritten. */
    void cut(long end, long erases) {
        inherited = Math.min(inherited, end);
        if (erases > 0) {
            tombstones.remove(erases, end + 1);
        }
    }

    void commit(long watermark) {
        confirmed = watermark;
    }

    /** Returns true if the entry's contents are hidden from readers (rule X1). */
    boolean isHidden(long index) {
        Long tombstone = tombstones.get(index);
        return tombstone != null && tombstone <= Math.max(confirmed, inherited);
    }

    /** Returns true if a committed tombstone covers the entry (rule X3). */
    boolean isCommitted(long index) {
        Long tombstone = tombstones.get(index);
        return tombstone != null && tombstone <= confirmed;
    }

    /** Returns the indexes in a range that committed tombstones allow to be compacted (rule X3). */
    List<Long> committedIn(long first, long end) {
        return tombstones.isEmpty() || tombstones.lastKey() < first
                ? List.of()
                : tombstones.subMap(first, end).entrySet().stream()
                        .filter(erasure -> erasure.getValue() <= confirmed)
                        .map(Map.Entry::getKey)
                        .toList();
    }

    /** Stops tracking an entry that has been compacted. */
    void done(long index) {
        tombstones.remove(index);
    }
}
