package io.sierra.storage.index;

import io.sierra.storage.concurrent.Published;
import io.sierra.storage.io.PagePreloader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Publishes the current {@link IndexView}. Readers acquire it without a lock. Updates are
 * serialized, and hold the lock only while they copy a list.
 */
final class IndexViewManager {
    private static final Comparator<IndexTable> NEWEST_FIRST =
            Comparator.comparingLong(IndexTable::position).reversed();

    @Published
    private volatile IndexView current =
            new IndexView(List.of(), List.of(), RecentKeyBloomFilters.NONE);

    @Published private volatile boolean closed;

    /** Returns the current snapshot, which the caller must release. Throws if closed. */
    IndexView acquire() throws IOException {
        PagePreloader.invalidateResidencyCache();
        while (!closed) {
            IndexView snapshot = current;
            if (snapshot.tryRetain()) return snapshot;
            Thread.onSpinWait();
        }
        throw new IOException("the store is closed");
    }

    /** Publishes the tables that recovery found. Call before any other update can start. */
    void start(List<IndexTable> tables) {
        replace(List.of(), tables.stream().sorted(NEWEST_FIRST).toList(), tables);
    }

    /** Returns the current snapshot without retaining it, so its files must not be read. */
    IndexView peek() {
        return current;
    }

    /** Adds the in-memory index of the next segment, or of the last segment's next part. */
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

    /** Replaces an in-memory index with its flushed table, and updates the filters. */
    synchronized void seal(OpenIndex index, IndexTable table, RecentKeyBloomFilters.Update keys) {
        List<OpenIndex> open = new ArrayList<>(current.open());
        open.remove(index);
        List<IndexTable> fresh = List.of(table);
        replace(open, with(_ -> false, fresh), fresh, current.recent().with(keys));
    }

    /** Installs the older half of the stream filter, unless the filter already has both halves. */
    synchronized void cover(RecentKeyBloomFilter.FilterHalf older) {
        RecentKeyBloomFilter recent = current.recent().streams();
        if (recent.older() == null) {
            replace(
                    current.open(),
                    current.tables(),
                    List.of(),
                    new RecentKeyBloomFilters(
                            new RecentKeyBloomFilter(recent.newer(), older),
                            current.recent().ids()));
        }
    }

    /** Replaces all tables within the range of a merged table with the merged table. */
    synchronized void merge(IndexTable merged) {
        List<IndexTable> fresh = List.of(merged);
        replace(current.open(), with(t -> merged.segments().contains(t.segments()), fresh), fresh);
    }

    /** Swaps a table for rebuilt tables of the same range, or discards those if it is obsolete. */
    synchronized void repair(IndexTable replaced, List<IndexTable> replacement) {
        if (!closed && current.tables().contains(replaced)) {
            replace(current.open(), with(replaced::equals, replacement), replacement);
        } else {
            replacement.forEach(IndexTable::discard);
        }
    }

    IndexStatus status(long rebuilds, @Nullable String lastError, boolean areMergesLate) {
        IndexView now = current;

        int runs = (int) now.tables().stream().filter(t -> !t.isSingleSegment()).count();
        int parts = (int) now.tables().stream().filter(IndexTable::isPart).count();
        return new IndexStatus(
                now.pendingSeals(),
                now.open().size(),
                now.tables().size() - runs - parts,
                runs,
                rebuilds,
                lastError,
                parts,
                areMergesLate);
    }

    /** Rejects further readers and drops the reference to the current snapshot. */
    synchronized void close() {
        if (closed) return;
        closed = true;
        current.release();
    }

    private List<IndexTable> with(Predicate<IndexTable> isReplaced, List<IndexTable> replacement) {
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
            RecentKeyBloomFilters recent) {
        if (closed) {
            fresh.forEach(IndexTable::discard);
            return;
        }
        IndexView previous = current;
        current = new IndexView(open, tables, recent);
        previous.release();
    }
}
