package io.sierra.storage.index;

import io.sierra.storage.concurrent.Published;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The current {@link IndexSnapshot}. Readers take it without a lock; replacements exclude each other for
 * as long as it takes to copy a list.
 */
final class IndexSnapshotManager {
    private static final Comparator<IndexTable> NEWEST_FIRST =
            Comparator.comparingLong(IndexTable::position).reversed();

    @Published
    private volatile IndexSnapshot current = new IndexSnapshot(List.of(), List.of(), RecentStreamFilter.NONE);

    @Published private volatile boolean closed;

    /**
     * The current snapshot, which the caller must release.
     *
     * @throws IOException if the index is closed
     */
    IndexSnapshot acquire() throws IOException {
        while (!closed) {
            IndexSnapshot snapshot = current;
            if (snapshot.tryRetain()) return snapshot;
            Thread.onSpinWait();
        }
        throw new IOException("the store is closed");
    }

    /** Starts with the tables that were found. */
    synchronized void start(List<IndexTable> tables) {
        replace(List.of(), tables.stream().sorted(NEWEST_FIRST).toList(), tables);
    }

    /** The current snapshot, without a reference: its files must not be read. */
    IndexSnapshot peek() {
        return current;
    }

    /** Adds the index of the next segment, or of the next part of the last one. */
    synchronized void add(OpenIndex index) {
        int expected = current.segmentEnd() - (index.part().number() == 0 ? 0 : 1);
        if (index.segmentNumber() != expected) {
            throw new IllegalArgumentException(
                    "segment " + index.segmentNumber() + ", expected " + expected);
        }
        List<OpenIndex> open = new ArrayList<>(current.open());
        open.addFirst(index);
        replace(open, current.tables(), List.of());
    }

    /**
     * Replaces an index in memory by the table that was made from it.
     *
     * @param half of the filter that has got its streams
     */
    synchronized void seal(OpenIndex index, IndexTable table, RecentStreamFilter.Half half) {
        List<OpenIndex> open = new ArrayList<>(current.open());
        open.remove(index);
        List<IndexTable> fresh = List.of(table);
        replace(open, with(_ -> false, fresh), fresh, current.recent().with(half));
    }

    /** Lets the filter cover the tables before its first half, unless it has two by now. */
    synchronized void cover(RecentStreamFilter.Half older) {
        RecentStreamFilter recent = current.recent();
        if (recent.older() == null) {
            replace(
                    current.open(),
                    current.tables(),
                    List.of(),
                    new RecentStreamFilter(recent.newer(), older));
        }
    }

    /** Replaces all tables in the range of a merged one by that. */
    synchronized void merge(IndexTable merged) {
        List<IndexTable> fresh = List.of(merged);
        replace(current.open(), with(t -> merged.segments().contains(t.segments()), fresh), fresh);
    }

    /**
     * Replaces a bad table by others, unless it is no longer in use.
     *
     * @param replacement new ones that cover the same segments; discarded if not needed
     */
    synchronized void repair(IndexTable bad, List<IndexTable> replacement) {
        if (!closed && current.tables().contains(bad)) {
            replace(current.open(), with(bad::equals, replacement), replacement);
        } else {
            replacement.forEach(IndexTable::discard);
        }
    }

    /** Current state of the indexes. */
    IndexStatus status(long rebuilds, @Nullable String lastError, boolean areMergesLate) {
        IndexSnapshot now = current;
        long bytes = now.open().stream().mapToLong(OpenIndex::memoryBytes).sum();
        int runs = (int) now.tables().stream().filter(t -> !t.isOfOneSegment()).count();
        int parts = (int) now.tables().stream().filter(IndexTable::isPart).count();
        return new IndexStatus(
                now.pendingSeals(),
                now.open().size(),
                bytes,
                now.tables().size() - runs - parts,
                runs,
                rebuilds,
                lastError,
                parts,
                areMergesLate);
    }

    /** Admits no more readers. */
    synchronized void close() {
        if (closed) return;
        closed = true;
        current.release();
    }

    private List<IndexTable> with(
            Predicate<IndexTable> isReplaced, List<IndexTable> replacement) {
        List<IndexTable> next = new ArrayList<>(current.tables());
        next.removeIf(isReplaced);
        next.addAll(replacement);
        next.sort(NEWEST_FIRST);
        return next;
    }

    private void replace(List<OpenIndex> open, List<IndexTable> tables, List<IndexTable> fresh) {
        replace(open, tables, fresh, current.recent());
    }

    private void replace(
            List<OpenIndex> open,
            List<IndexTable> tables,
            List<IndexTable> fresh,
            RecentStreamFilter recent) {
        if (closed) {
            fresh.forEach(IndexTable::discard);
            return;
        }
        IndexSnapshot previous = current;
        current = new IndexSnapshot(open, tables, recent);
        previous.release();
    }
}
