package io.sierra.storage.catalogue;

import io.sierra.storage.read.BucketReader;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.Watermark;
import java.io.IOException;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;

/**
 * Rows of the events that no file of the catalogue has yet: those whose index is in memory, and a
 * few more at most. They are read when somebody asks, and kept, so an append costs nothing and each
 * event is read once.
 */
final class InMemoryRowTable {
    private final BucketReader reader;
    private final Map<Integer, Watermark> watermarks;
    private final BooleanSupplier mayHaveExpired;

    /** Next sequence to read, by partition. */
    private final Map<Integer, Long> next;

    /** Each row by its key; a change replaces it. */
    private final ConcurrentSkipListMap<CatalogueRow, CatalogueRow> rows = new ConcurrentSkipListMap<>();

    /**
     * Nothing is read yet.
     *
     * @param watermarks of the bucket's partitions
     * @param ends exclusive ends of the partitions that the files have
     */
    InMemoryRowTable(
            BucketReader reader,
            Map<Integer, Watermark> watermarks,
            Map<Integer, Long> ends,
            BooleanSupplier mayHaveExpired) {
        this.reader = reader;
        this.mayHaveExpired = mayHaveExpired;
        this.watermarks = watermarks;
        this.next = new HashMap<>(ends);
    }

    /** Number of events that have not been read yet. */
    synchronized long unfiled(IntPredicate partitions) {
        return watermarks.entrySet().stream()
                .filter(partition -> partitions.test(partition.getKey()))
                .mapToLong(partition ->
                        partition.getValue().end() - next.getOrDefault(partition.getKey(), 0L))
                .sum();
    }

    /**
     * Reads the events of these partitions that were confirmed since the last call.
     *
     * @param files that these rows follow
     */
    synchronized void catchUp(IntPredicate partitions, CatalogueFileSet.Held files) throws IOException {
        EventRowAggregator added = new EventRowAggregator();
        Map<Integer, Long> ends = new HashMap<>();
        for (Map.Entry<Integer, Watermark> partition : watermarks.entrySet()) {
            int id = partition.getKey();
            long first = next.getOrDefault(id, 0L);
            long end = partition.getValue().end();
            if (first >= end || !partitions.test(id)) continue;
            var _ =
                    reader.scanPartition(
                            id,
                            new ScanRange(first, end - 1, /* isBackwards= */ false),
                            Long.MAX_VALUE,
                            end,
                            event -> {
                                added.add(event);
                                return true;
                            });
            ends.put(id, end);
        }
        RowCursor sorted =
                !ends.isEmpty() && mayHaveExpired.getAsBoolean()
                        ? StreamStartMarker.marked(added, files, rows::containsKey, reader)
                        : added.cursor();
        for (CatalogueRow row = sorted.next(); row != null; row = sorted.next()) {
            CatalogueRow own = row.copy();
            rows.merge(own, own, CatalogueRow::with);
        }
        next.putAll(ends);
    }

    /** Adds the streams from one row up to another, exclusive, as they were at one instant. */
    synchronized void count(CatalogueRow first, CatalogueRow end, RowCountAccumulator tally) throws IOException {
        tally.addStreams(rowsFrom(first), end);
    }

    /** All rows that are not of streams, as they were at one instant. */
    synchronized List<CatalogueRow> heads() {
        return List.copyOf(rows.headMap(CatalogueRow.firstOf(RowKind.STREAM)).values());
    }

    /** Rows from this one on, or from where it would be. */
    RowCursor rowsFrom(CatalogueRow first) {
        Iterator<CatalogueRow> found = rows.tailMap(first, true).values().iterator();
        return () -> found.hasNext() ? found.next() : null;
    }
}
