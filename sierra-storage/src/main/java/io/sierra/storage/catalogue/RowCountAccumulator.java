package io.sierra.storage.catalogue;

import io.sierra.protocol.event.EventGrouping;
import io.sierra.storage.read.CountTooExpensiveException;
import io.sierra.storage.read.EventCountAccumulator;
import io.sierra.storage.read.EventCounts;
import java.io.IOException;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Sums the stream and event counts in catalogue rows. Each event is counted in exactly one file or
 * in the in-memory table, so rows with the same key need not be merged first.
 */
final class RowCountAccumulator {
    private final EventCountAccumulator tally = new EventCountAccumulator();
    private final IntPredicate partitions;

    /** The row kind that holds the requested grouping; null if the count is not grouped. */
    private final @Nullable CatalogueRowKind groups;

    RowCountAccumulator(EventGrouping by, IntPredicate partitions) {
        this.partitions = partitions;
        this.groups =
                switch (by) {
                    case NONE -> null;
                    case NAME -> CatalogueRowKind.NAME;
                    case DAY -> CatalogueRowKind.DAY;
                };
    }

    /** Adds a file's counts, reading only the rows of the requested grouping. */
    void add(CatalogueFile file) throws IOException {
        file.summaryRows().forEach(this::add);
        if (groups == null) return;
        RowCursor rows = file.rowsFrom(CatalogueRow.firstOf(groups));
        CatalogueRow row = rows.next();
        while (row != null && row.kind() == groups) {
            add(row);
            row = rows.next();
        }
    }

    /** Adds a row's counts; ignores rows of other kinds and partitions. */
    void add(CatalogueRow row) {
        boolean isCounted = row.kind() == CatalogueRowKind.PARTITION || row.kind() == groups;
        if (!isCounted || !partitions.test(row.partitionId())) return;

        switch (row.kind()) {
            case PARTITION -> tally.add(row.value(2), row.value(1));
            case NAME -> tally.addCountForName(row.name(), row.value(0));
            case DAY -> tally.addCountForDay(row.day(), row.value(0));
            case EXPIRED, SEGMENT, STREAM, SUM ->
                    throw new IllegalStateException(
                            "expected a PARTITION, NAME or DAY row, but got " + row.kind());
        }
    }

    /** Adds the stream rows that sort before {@code end}, and their events. */
    void addStreams(RowCursor rows, CatalogueRow end) throws IOException {
        for (CatalogueRow row = rows.next();
                row != null && row.compareTo(end) < 0;
                row = rows.next()) {

            if (partitions.test(row.partitionId())) tally.add(row.streams(), row.events());
        }
    }

    /** Adds the sum rows that sort before {@code end}; subtracts them if {@code sign} is -1. */
    void addSums(RowCursor rows, CatalogueRow end, int sign) throws IOException {
        for (CatalogueRow row = rows.next();
                row != null && row.compareTo(end) < 0;
                row = rows.next()) {
            if (partitions.test(row.partitionId())) {
                tally.add(sign * row.value(0), sign * row.value(1));
            }
        }
    }

    /** Returns true if the row belongs to one of the partitions being counted. */
    boolean includes(CatalogueRow row) {
        return partitions.test(row.partitionId());
    }

    void subtract(long streams, long events) {
        tally.add(-streams, -events);
    }

    EventCounts counts() throws CountTooExpensiveException {
        return tally.counts();
    }
}
