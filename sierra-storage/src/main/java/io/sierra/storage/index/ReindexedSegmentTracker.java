package io.sierra.storage.index;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/**
 * Segments whose own index was made again because events have expired. A run keeps its stale
 * entries of such a segment, and the segment's files stay beside it until it is written again: they
 * have what that takes, and tell a start that it is to be done.
 *
 * <p>Used under the lock of the {@link IndexReplacer}.
 */
final class ReindexedSegmentTracker {
    private final IndexTableStore store;

    /** Number of the last renewal, by segment. */
    private final NavigableMap<Integer, Long> numbers = new TreeMap<>();

    private long count;
    private boolean knowsDisk;

    ReindexedSegmentTracker(IndexTableStore store) {
        this.store = store;
    }

    /**
     * Tables of renewed segments, held for a merge.
     *
     * @param count of the renewals before it
     */
    record Held(List<IndexTable> tables, long count) implements AutoCloseable {
        @Override
        public void close() {
            tables.forEach(IndexTable::discard);
        }
    }

    /** Finds, once, those that an earlier process has left beside the runs among these tables. */
    void findBeside(List<IndexTable> tables) throws IOException {
        if (knowsDisk || !store.mayBeStale()) return;
        for (IndexTable table : tables) {
            if (table.isOfOneSegment()) continue;
            store.segmentsWithFiles(table.segments())
                    .forEach(segment -> numbers.putIfAbsent(segment, 0L));
        }
        knowsDisk = true;
    }

    void add(int segment) {
        numbers.put(segment, ++count);
    }

    boolean contains(int segment) {
        return numbers.containsKey(segment);
    }

    Set<Integer> within(SegmentRange range) {
        return Set.copyOf(numbersWithin(range).keySet());
    }

    /** Opens the tables of those in a range. One that a crash has left in part is made again. */
    Held hold(SegmentRange range) throws IOException {
        Held held = new Held(new ArrayList<>(), count);
        try {
            for (int segment : numbersWithin(range).keySet()) held.tables.add(openOrRenew(segment));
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

    /** Forgets those that a new run has; others were renewed while it was written. */
    void onMerged(SegmentRange run, Held merged) {
        numbersWithin(run).values().removeIf(number -> number <= merged.count);
    }

    private Map<Integer, Long> numbersWithin(SegmentRange range) {
        return numbers.subMap(range.first(), true, range.last(), true);
    }
}
