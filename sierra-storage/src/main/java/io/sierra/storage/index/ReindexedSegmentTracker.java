package io.sierra.storage.index;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/**
 * Tracks the segments that were reindexed after compaction removed expired events. A merged index
 * (run) that covers such a segment keeps its stale entries until it is rewritten. Until then the
 * segment's own index files remain, as input for the rewrite and as a marker that survives a
 * restart.
 *
 * <p>Guarded by the lock of the {@link IndexReplacer}.
 */
final class ReindexedSegmentTracker {
    private final IndexTableStore store;

    /** Maps each segment to the serial number of its latest reindexing. */
    private final NavigableMap<Integer, Long> serials = new TreeMap<>();

    private long count;
    private boolean hasScannedDisk;

    ReindexedSegmentTracker(IndexTableStore store) {
        this.store = store;
    }

    /** Tables of reindexed segments, held open for a merge that began at serial {@code count}. */
    record PinnedTables(List<IndexTable> tables, long count) implements AutoCloseable {
        @Override
        public void close() {
            tables.forEach(IndexTable::discard);
        }
    }

    /** On the first call, finds segment indexes that an earlier process left next to runs. */
    void loadFromDisk(List<IndexTable> tables) throws IOException {
        if (hasScannedDisk || !store.mayBeStale()) return;
        for (IndexTable table : tables) {
            if (table.isSingleSegment()) continue;
            store.segmentsWithFiles(table.segments())
                    .forEach(segment -> serials.putIfAbsent(segment, 0L));
        }
        hasScannedDisk = true;
    }

    void add(int segment) {
        serials.put(segment, ++count);
    }

    boolean contains(int segment) {
        return serials.containsKey(segment);
    }

    Set<Integer> within(SegmentRange range) {
        return Set.copyOf(serialsWithin(range).keySet());
    }

    /** Opens the reindexed tables in a range, rebuilding any that a crash left incomplete. */
    PinnedTables hold(SegmentRange range) throws IOException {
        PinnedTables held = new PinnedTables(new ArrayList<>(), count);
        try {
            for (int segment : serialsWithin(range).keySet()) held.tables.add(openOrRenew(segment));
            return held;
        } catch (IOException | RuntimeException | Error e) {
            held.close();
            throw e;
        }
    }

    private IndexTable openOrRenew(int segment) throws IOException {
        try {
            return store.open(new SegmentRange(segment, segment));
        } catch (CorruptIndexException _) {
            return store.renew(segment);
        }
    }

    /** Removes the segments that a new run includes, except those reindexed during the merge. */
    void onMerged(SegmentRange run, PinnedTables merged) {
        serialsWithin(run).values().removeIf(serial -> serial <= merged.count);
    }

    private Map<Integer, Long> serialsWithin(SegmentRange range) {
        return serials.subMap(range.first(), true, range.last(), true);
    }
}
