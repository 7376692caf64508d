package io.sierra.storage.catalogue;

import io.sierra.storage.read.BucketReader;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.ScanSkipPolicy;
import io.sierra.storage.read.SequenceJumps;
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
 * In-memory rows for the newest events, which are not in a catalogue file yet. The events are
 * scanned on demand and their rows cached, so appends cost nothing and each event is read once.
 */
final class InMemoryRowTable {
    private final BucketReader reader;
    private final Map<Integer, Watermark> watermarks;
    private final BooleanSupplier mayHaveExpired;

    /** Next sequence to read, by partition. */
    private final Map<Integer, Long> next;

    /** All rows, by key. An update replaces the row instead of modifying it. */
    private final ConcurrentSkipListMap<CatalogueRow, CatalogueRow> rows =
            new ConcurrentSkipListMap<>();

    /** Creates an empty table that starts at {@code ends}, the files' end sequence by partition. */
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

    /** Returns the number of committed events in these partitions that are not scanned yet. */
    synchronized long unscannedEvents(IntPredicate partitions) throws IOException {
        long events = 0;
        for (Map.Entry<Integer, Watermark> partition : watermarks.entrySet()) {
            int id = partition.getKey();
            if (partitions.test(id)) {
                long end = partition.getValue().endSequence();
                SequenceJumps jumps = reader.jumps(id, end);
                events +=
                        jumps.countSequencesBefore(end)
                                - jumps.countSequencesBefore(next.getOrDefault(id, 0L));
            }
        }
        return events;
    }

    /** Scans the events committed since the last call. {@code files} precede this table. */
    synchronized void catchUp(IntPredicate partitions, CatalogueFileSet.FileSetView files)
            throws IOException {
        EventRowAggregator added = new EventRowAggregator();
        Map<Integer, Long> ends = new HashMap<>();
        for (Map.Entry<Integer, Watermark> partition : watermarks.entrySet()) {
            int id = partition.getKey();
            long first = next.getOrDefault(id, 0L);
            long end = partition.getValue().endSequence();
            if (first >= end || !partitions.test(id)) continue;
            var _ =
                    reader.scanPartition(
                            id,
                            ScanRange.ascending(first, end - 1),
                            Long.MAX_VALUE,
                            end,
                            ScanSkipPolicy.NONE,
                            event -> {
                                added.add(event);
                                return true;
                            });
            ends.put(id, end);
        }
        RowCursor sorted =
                !ends.isEmpty() && mayHaveExpired.getAsBoolean()
                        ? FirstStreamRowFlagger.mark(added, files, rows::containsKey, reader)
                        : added.cursor();
        for (CatalogueRow row = sorted.next(); row != null; row = sorted.next()) {
            CatalogueRow own = row.copy();
            rows.merge(own, own, CatalogueRow::with);
        }
        next.putAll(ends);
    }

    /** Atomically adds the streams in [first, end) to a tally. */
    synchronized void count(CatalogueRow first, CatalogueRow end, RowCountAccumulator tally)
            throws IOException {
        tally.addStreams(rowsFrom(first), end);
    }

    /** Returns a consistent copy of the rows that sort before the stream rows. */
    synchronized List<CatalogueRow> summaryRows() {
        return List.copyOf(rows.headMap(CatalogueRow.firstOf(CatalogueRowKind.STREAM)).values());
    }

    /** Returns a cursor over the rows at or after {@code first}. */
    RowCursor rowsFrom(CatalogueRow first) {
        Iterator<CatalogueRow> found = rows.tailMap(first, true).values().iterator();
        return () -> found.hasNext() ? found.next() : null;
    }
}
