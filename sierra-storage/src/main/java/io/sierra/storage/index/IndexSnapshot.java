package io.sierra.storage.index;

import io.sierra.storage.concurrent.RefCounted;
import java.util.List;

/**
 * The indexes that a reader looks into: an immutable list that is replaced as a whole.
 *
 * <p>Each reader holds a reference, and the current snapshot has one more. The last release also
 * releases the tables, so no table is unmapped under a reader.
 *
 * @see Snapshots
 */
final class IndexSnapshot extends RefCounted {
    /** Fewest tables for which the two lines of {@link RecentStreamFilter} are quicker than theirs. */
    private static final int MIN_RECENT_TABLES = 3;

    private final List<OpenIndex> open;
    private final List<IndexTable> tables;
    private final RecentStreamFilter recent;

    /** Number of the newest tables that {@link #recent} is asked for. */
    private final int recentTables;

    /**
     * Creates the next current snapshot.
     *
     * @param open newest first, all newer than the tables
     * @param tables newest first, without a gap or overlap
     */
    IndexSnapshot(List<OpenIndex> open, List<IndexTable> tables, RecentStreamFilter recent) {
        super(1);
        this.open = List.copyOf(open);
        this.tables = List.copyOf(tables);
        this.recent = recent;
        int covered = (int) tables.stream().takeWhile(recent::covers).count();
        this.recentTables = covered < MIN_RECENT_TABLES ? 0 : covered;
        this.tables.forEach(IndexTable::retain);
    }

    /** Number of sealed indexes that are in memory only. */
    int pendingSeals() {
        return (int) open.stream().filter(OpenIndex::isSealed).count();
    }

    RecentStreamFilter recent() {
        return recent;
    }

    /** Number of the newest tables that cannot have a key. */
    int tablesWithout(IndexKind kind, long keyHigh) {
        return isFiltered(kind) && !recent.mayContain(keyHigh) ? recentTables : 0;
    }

    /** Reads the places that {@link #tablesWithout} will. */
    long touchRecent(IndexKind kind, long keyHigh) {
        return isFiltered(kind) ? recent.touch(keyHigh) : 0;
    }

    private boolean isFiltered(IndexKind kind) {
        return kind == IndexKind.STREAM && recentTables > 0;
    }

    /** The oldest tables, up to the first one of a part; in ascending order. */
    List<IndexTable> wholeTables() {
        return tables.reversed().stream().takeWhile(table -> !table.isPart()).toList();
    }

    /** {@link Part#position} up to which there are tables, exclusive. */
    long tablesEnd() {
        return tables.isEmpty() ? 0 : tables.getFirst().endPosition();
    }

    List<OpenIndex> open() {
        return open;
    }

    List<IndexTable> tables() {
        return tables;
    }

    /** Exclusive end of the segments that it has. */
    int segmentEnd() {
        if (!open.isEmpty()) return open.getFirst().segmentNumber() + 1;
        return tables.isEmpty() ? 0 : tables.getFirst().segments().last() + 1;
    }

    /** Releases a reference. */
    void release() {
        if (releaseReference()) tables.forEach(IndexTable::release);
    }
}
