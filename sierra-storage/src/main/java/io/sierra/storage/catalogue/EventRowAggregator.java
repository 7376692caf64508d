package io.sierra.storage.catalogue;

import io.sierra.storage.read.EventView;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.agrona.collections.Int2ObjectHashMap;
import org.jspecify.annotations.Nullable;

/** Gathers the rows of events, in the order in which those were written. */
final class EventRowAggregator {
    /** Events whose rows are sorted together; those of earlier ones are packed. */
    private static final int MAX_UNSORTED = Math.min(50_000, StreamRowSorter.MAX_ROWS);

    /** Each row that is not of a stream, by its key; its values are changed in place. */
    private final NavigableMap<CatalogueRow, CatalogueRow> rows = new TreeMap<>();

    private final Int2ObjectHashMap<Counts> countsOf = new Int2ObjectHashMap<>();
    private final StreamRowSorter streams = new StreamRowSorter();
    private final List<PackedRowBuffer> sorted = new ArrayList<>();
    private long firstNanos = Long.MAX_VALUE;
    private long lastNanos = Long.MIN_VALUE;

    void add(EventView event) {
        long nanos = event.timestampNanos();
        firstNanos = Math.min(firstNanos, nanos);
        lastNanos = Math.max(lastNanos, nanos);
        countsOf.computeIfAbsent(event.partitionId(), Counts::new).add(event);
        streams.add(event);
        if (streams.size() == MAX_UNSORTED) packStreams();
    }

    /**
     * Rows that counted a partition's last event. The next event mostly has the same name and day,
     * so its rows need not be looked up.
     */
    private final class Counts {
        private final int partitionId;
        private final CatalogueRow ofPartition;
        private byte[] name = CatalogueRow.NO_NAME;
        private @Nullable CatalogueRow ofName;
        private @Nullable CatalogueRow ofDay;

        Counts(int partitionId) {
            this.partitionId = partitionId;
            this.ofPartition = rowOf(RowKind.PARTITION, CatalogueRow.NO_NAME, partitionId);
        }

        void add(EventView event) {
            ofPartition.setValue(0, event.partitionSequence() + 1);
            increase(ofPartition, 1);
            if (event.streamVersion() == 0) increase(ofPartition, 2);
            byte[] itsName = event.storedName();
            if (ofName == null || !Arrays.equals(name, itsName)) {
                name = itsName;
                ofName = rowOf(RowKind.NAME, itsName, partitionId);
            }
            increase(ofName, 0);
            long day = CatalogueRow.day(event.timestampNanos(), partitionId);
            if (ofDay == null || ofDay.number() != day) {
                ofDay = rowOf(RowKind.DAY, CatalogueRow.NO_NAME, day);
            }
            increase(ofDay, 0);
        }
    }

    private static void increase(CatalogueRow row, int index) {
        row.setValue(index, row.value(index) + 1);
    }

    private CatalogueRow rowOf(RowKind kind, byte[] name, long number) {
        return rows.computeIfAbsent(CatalogueRow.of(kind, name, number), key -> key);
    }

    private void packStreams() {
        PackedRowBuffer packed = new PackedRowBuffer();
        rows.values().forEach(packed::add);
        rows.clear();
        countsOf.clear();
        streams.drainTo(packed::add);
        sorted.add(packed);
    }

    /** Adds events that have expired; they are in no other row. */
    void addExpired(int segment, int partitionId, long events, long endSequence) {
        CatalogueRow ofSegment = rowOf(RowKind.EXPIRED, CatalogueRow.NO_NAME, segment);
        ofSegment.setValue(0, ofSegment.value(0) + events);
        countsOf.computeIfAbsent(partitionId, Counts::new).ofPartition.setValue(0, endSequence);
    }

    /** Adds the row of the segment that has all these events. */
    void addSegment(int segment) {
        CatalogueRow row = CatalogueRow.of(RowKind.SEGMENT, CatalogueRow.NO_NAME, segment, firstNanos, lastNanos);
        rows.put(row, row);
    }

    /** All rows in their order, anew for each call; no event is to be added afterwards. */
    RowCursor cursor() throws IOException {
        if (sorted.isEmpty() || !rows.isEmpty() || streams.size() > 0) packStreams();
        return sorted.size() == 1
                ? sorted.getFirst().cursor()
                : new MergingRowCursor(sorted.stream().map(PackedRowBuffer::cursor).toList());
    }
}
