package io.sierra.storage.index;

import io.sierra.storage.concurrent.RefCounted;
import java.util.List;

/**
 * An immutable, reference-counted view of a bucket's indexes, managed by {@link IndexViewManager}.
 *
 * <p>Each reader holds a reference, and the current snapshot has one more. The last release also
 * releases the tables, so no table is unmapped while it is being read.
 */
final class IndexView extends RefCounted {
    /** Below this many covered tables, probing each table is faster than the shared filter. */
    private static final int MIN_RECENT_TABLES = 3;

    private final List<OpenIndex> open;
    private final List<IndexTable> tables;
    private final RecentKeyBloomFilters recent;

    /**
     * Numbers of newest tables that can be skipped if {@link #recent} excludes a stream or an id.
     */
    private final int streamTables;

    private final int idTables;

    /** The highest {@link EventIdTimestamp} of all tables. */
    private final long newestIdTime;

    /** Creates a snapshot from in-memory indexes and older tables, both newest first. */
    IndexView(List<OpenIndex> open, List<IndexTable> tables, RecentKeyBloomFilters recent) {
        super(1);
        this.open = List.copyOf(open);
        this.tables = List.copyOf(tables);
        this.recent = recent;
        this.streamTables = coveredBy(recent.streams(), tables);
        this.idTables = coveredBy(recent.ids(), tables);
        this.newestIdTime =
                tables.stream()
                        .mapToLong(IndexTable::newestIdTime)
                        .reduce(EventIdTimestamp.NONE, EventIdTimestamp::merge);
        this.tables.forEach(IndexTable::retain);
    }

    private static int coveredBy(RecentKeyBloomFilter filter, List<IndexTable> tables) {
        int covered = (int) tables.stream().takeWhile(filter::covers).count();
        return covered < MIN_RECENT_TABLES ? 0 : covered;
    }

    /** Returns the number of sealed indexes that have not been flushed yet. */
    int pendingSeals() {
        return (int) open.stream().filter(OpenIndex::isSealed).count();
    }

    RecentKeyBloomFilters recent() {
        return recent;
    }

    /**
     * Returns the number of newest tables that certainly do not contain a key.
     *
     * @param idTime of an event id; {@link EventIdTimestamp#NONE} for other keys
     */
    int tablesWithout(IndexKind kind, long keyHigh, long idTime) {
        if (!EventIdTimestamp.canHold(newestIdTime, idTime)) {
            return tables.size();
        }
        int covered = filteredTables(kind, idTime);
        return covered > 0 && !filterOf(kind).mayContain(keyHigh) ? covered : 0;
    }

    /** Returns true if a table or an in-memory index can hold an id. Bucket thread only. */
    boolean canHold(long idTime) {
        long newest = newestIdTime;
        for (int i = 0; i < open.size(); i++) { // an iterator would allocate
            newest = EventIdTimestamp.merge(newest, open.get(i).newestIdTime());
        }
        return EventIdTimestamp.canHold(newest, idTime);
    }

    /** Loads the filter lines that {@link #tablesWithout} will read into the CPU cache. */
    long touchRecent(IndexKind kind, long keyHigh, long idTime) {
        return filteredTables(kind, idTime) > 0 ? filterOf(kind).touch(keyHigh) : 0;
    }

    private int filteredTables(IndexKind kind, long idTime) {
        return switch (kind) {
            case STREAM -> streamTables;
            case EVENT -> idTime == EventIdTimestamp.NONE ? idTables : 0;
            case PARTITION -> 0;
        };
    }

    private RecentKeyBloomFilter filterOf(IndexKind kind) {
        return kind == IndexKind.STREAM ? recent.streams() : recent.ids();
    }

    /** Returns the tables in ascending order, stopping before the first part table. */
    List<IndexTable> wholeTables() {
        return tables.reversed().stream().takeWhile(table -> !table.isPart()).toList();
    }

    /** Returns the exclusive {@link SegmentPart#position} at which the tables end. */
    long tablesEnd() {
        return tables.isEmpty() ? 0 : tables.getFirst().endPosition();
    }

    List<OpenIndex> open() {
        return open;
    }

    List<IndexTable> tables() {
        return tables;
    }

    /** Returns the newest segment number in this snapshot, plus one. */
    int segmentEnd() {
        if (!open.isEmpty()) return open.getFirst().segmentNumber() + 1;
        return tables.isEmpty() ? 0 : tables.getFirst().segments().last() + 1;
    }

    void release() {
        if (releaseReference()) tables.forEach(IndexTable::release);
    }
}
