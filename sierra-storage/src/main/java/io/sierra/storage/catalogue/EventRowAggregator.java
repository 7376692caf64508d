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

/** Aggregates events, which must arrive in log order, into sorted catalogue rows. */
final class EventRowAggregator {
    /** Number of events whose stream rows are sorted and packed as one batch. */
    private static final int MAX_UNSORTED = Math.min(50_000, StreamRowSorter.MAX_ROWS);

    /** All rows except stream rows, by key. Their values are updated in place. */
    private final NavigableMap<CatalogueRow, CatalogueRow> rows = new TreeMap<>();

    private final Int2ObjectHashMap<PartitionCounters> counters = new Int2ObjectHashMap<>();
    private final StreamRowSorter streams = new StreamRowSorter();
    private final List<PackedRowBuffer> sorted = new ArrayList<>();
    private int unsortedEvents;
    private long firstNanos = Long.MAX_VALUE;
    private long lastNanos = Long.MIN_VALUE;

    void add(EventView event) {
        long nanos = event.timestampNanos();
        firstNanos = Math.min(firstNanos, nanos);
        lastNanos = Math.max(lastNanos, nanos);
        counters.computeIfAbsent(event.partitionId(), PartitionCounters::new).add(event);
        streams.add(event);
        if (++unsortedEvents == MAX_UNSORTED) packStreams();
    }

    /**
     * Caches the rows that counted a partition's last event. The next event usually has the same
     * name and day, which saves the lookups.
     */
    private final class PartitionCounters {
        private final int partitionId;
        private final CatalogueRow partitionRow;
        private byte[] name = CatalogueRow.NO_NAME;
        private @Nullable CatalogueRow nameRow;
        private @Nullable CatalogueRow dayRow;

        PartitionCounters(int partitionId) {
            this.partitionId = partitionId;
            this.partitionRow =
                    rowOf(CatalogueRowKind.PARTITION, CatalogueRow.NO_NAME, partitionId);
        }

        void add(EventView event) {
            partitionRow.setValue(0, event.partitionSequence() + 1);
            increment(partitionRow, 1);
            if (event.streamVersion() == 0) increment(partitionRow, 2);
            byte[] eventName = event.storedName();
            if (nameRow == null || !Arrays.equals(name, eventName)) {
                name = eventName;
                nameRow = rowOf(CatalogueRowKind.NAME, eventName, partitionId);
            }
            increment(nameRow, 0);
            long day = CatalogueRow.day(event.timestampNanos(), partitionId);
            if (dayRow == null || dayRow.number() != day) {
                dayRow = rowOf(CatalogueRowKind.DAY, CatalogueRow.NO_NAME, day);
            }
            increment(dayRow, 0);
        }
    }

    private static void increment(CatalogueRow row, int index) {
        row.setValue(index, row.value(index) + 1);
    }

    private CatalogueRow rowOf(CatalogueRowKind kind, byte[] name, long number) {
        return rows.computeIfAbsent(CatalogueRow.of(kind, name, number), key -> key);
    }

    private void packStreams() {
        PackedRowBuffer packed = new PackedRowBuffer();
        rows.values().forEach(packed::add);
        rows.clear();
        counters.clear();
        streams.drainTo(packed::add);
        sorted.add(packed);
        unsortedEvents = 0;
    }

    /** Counts expired events, which are excluded from all other counts. */
    void addExpired(int segment, int partitionId, long events, long endSequence) {
        CatalogueRow expiredRow = rowOf(CatalogueRowKind.EXPIRED, CatalogueRow.NO_NAME, segment);
        expiredRow.setValue(0, expiredRow.value(0) + events);
        counters.computeIfAbsent(partitionId, PartitionCounters::new)
                .partitionRow
                .setValue(0, endSequence);
    }

    /** Adds the segment row, with the time range of all events added so far. */
    void addSegment(int segment) {
        CatalogueRow row =
                CatalogueRow.of(
                        CatalogueRowKind.SEGMENT,
                        CatalogueRow.NO_NAME,
                        segment,
                        firstNanos,
                        lastNanos);
        rows.put(row, row);
    }

    /** Returns a new sorted cursor over all rows. No events may be added afterwards. */
    RowCursor cursor() throws IOException {
        if (sorted.isEmpty() || !rows.isEmpty() || streams.size() > 0) packStreams();
        return sorted.size() == 1
                ? sorted.getFirst().cursor()
                : new MergingRowCursor(sorted.stream().map(PackedRowBuffer::cursor).toList());
    }
}
