package io.sierra.storage.catalogue;

import io.sierra.protocol.event.EventGrouping;
import io.sierra.storage.read.CountRefusedException;
import io.sierra.storage.read.EventCounts;
import io.sierra.storage.read.EventTally;
import java.io.IOException;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Adds up what rows say of numbers of events. Each event is in the rows of one file, or in the open
 * ones, so rows of the same key need not be merged.
 */
final class RowCountAccumulator {
    private final EventTally tally = new EventTally();
    private final IntPredicate partitions;

    /** Kind of the rows with the groups that are asked for, if any are. */
    private final @Nullable RowKind groups;

    /**
     * An empty tally.
     *
     * @param partitions whose events are wanted
     */
    RowCountAccumulator(EventGrouping by, IntPredicate partitions) {
        this.partitions = partitions;
        this.groups =
                switch (by) {
                    case NONE -> null;
                    case NAME -> RowKind.NAME;
                    case DAY -> RowKind.DAY;
                };
    }

    /** Adds all rows of a file; reads only those that matter. */
    void add(CatalogueFile file) throws IOException {
        file.heads().forEach(this::add);
        if (groups == null) return;
        RowCursor rows = file.rowsFrom(CatalogueRow.firstOf(groups));
        CatalogueRow row = rows.next();
        while (row != null && row.kind() == groups) {
            add(row);
            row = rows.next();
        }
    }

    /** Adds a row; many have nothing to add. */
    void add(CatalogueRow row) {
        boolean isCounted = row.kind() == RowKind.PARTITION || row.kind() == groups;
        if (!isCounted || !partitions.test(row.partitionId())) return;

        switch (row.kind()) {
            case PARTITION -> tally.add(row.value(2), row.value(1));
            case NAME -> tally.addName(row.name(), row.value(0));
            case DAY -> tally.addDay(row.day(), row.value(0));
            case EXPIRED, SEGMENT, STREAM, SUM ->
                    throw new IllegalStateException(row.kind() + " is not counted");
        }
    }

    /** Adds streams up to a row, exclusive, and their events. */
    void addStreams(RowCursor rows, CatalogueRow end) throws IOException {
        for (CatalogueRow row = rows.next(); row != null && row.compareTo(end) < 0; row = rows.next()) {

            if (partitions.test(row.partitionId())) tally.add(row.streams(), row.events());
        }
    }

    /**
     * Adds sums up to a row, exclusive.
     *
     * @param sign -1 to subtract them
     */
    void addSums(RowCursor rows, CatalogueRow end, int sign) throws IOException {
        for (CatalogueRow row = rows.next(); row != null && row.compareTo(end) < 0; row = rows.next()) {
            if (partitions.test(row.partitionId())) {
                tally.add(sign * row.value(0), sign * row.value(1));
            }
        }
    }

    /** Whether a row is of a partition that is counted. */
    boolean wants(CatalogueRow row) {
        return partitions.test(row.partitionId());
    }

    void subtract(long streams, long events) {
        tally.add(-streams, -events);
    }

    EventCounts counts() throws CountRefusedException {
        return tally.counts();
    }
}
