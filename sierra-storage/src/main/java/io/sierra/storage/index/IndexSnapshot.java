package io.sierra.storage.index;

import io.sierra.storage.concurrent.RefCounted;
import java.util.List;

/**
 * An immutable, reference-counted view of a bucket's indexes, managed by {@link
 * IndexSnapshotManager}.
 *
 * <p>Each reader holds a reference, and the current snapshot has one more. The last release also
 * releases the tables, so no table is unmapped while it is being read.
 */
final class IndexSnapshot extends RefCounted {
    /** Below this many covered tables, probing each table is faster than the shared filter. */
    private static final int MIN_RECENT_TABLES = 3;

    private final List<OpenIndex> open;
    private final List<IndexTable> tables;
    private final RecentStreamFilter recent;

    /** Number of newest tables that can be skipped if {@link #recent} excludes a stream. */
    private final int recentTables;

    /** Creates a snapshot from in-memory indexes and older tables, both newest first. */
    IndexSnapshot(List<OpenIndex> open, List<IndexTable> tables, RecentStreamFilter recent) {
        super(1);
        this.open = List.copyOf(open);
        this.tables = List.copyOf(tables);
        this.recent = recent;
        int covered = (int) tables.stream().takeWhile(recent::covers).count();
        this.recentTables = covered < MIN_RECENT_TABLES ? 0 : covered;
        this.tables.forEach(IndexTable::retain);
    }

    /** Returns the number of sealed indexes that have not been flushed yet. */
    int pendingSeals() {
        return (int) open.stream().filter(OpenIndex::isSealed).count();
    }

    RecentStreamFilter recent() {
        return recent;
    }

    /** Returns the number of newest tables that certainly do not contain a key. */
    int tablesWithout(IndexKind kind, long keyHigh) {
        return isFiltered(kind) && !recent.mayContain(keyHigh) ? recentTables : 0;
    }

    /** Loads the filter lines that {@link #tablesWithout} will read into the CPU cache. */
    long touchRecent(IndexKind kind, long keyHigh) {
        return isFiltered(kind) ? recent.touch(keyHigh) : 0;
    }

    private boolean isFiltered(IndexKind kind) {
        return kind == IndexKind.STREAM && recentTables > 0;
    }

    /** Returns the tables in ascending order, stopping before the first part table. */
    List<IndexTable> wholeTables() {
        return tables.reversed().stream().takeWhile(table -> !table.isPart()).toList();
    }

    /** Returns the exclusive {@link Part#position} at which the tables end. */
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
