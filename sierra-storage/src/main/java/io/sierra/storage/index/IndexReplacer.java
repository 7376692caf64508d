package io.sierra.storage.index;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Swaps live index tables for merged tables, or for rebuilt tables if they are corrupt or stale.
 * Swaps are mutually exclusive, so no file is deleted while a rebuild needs it; lookups do not
 * wait.
 *
 * <p>A corrupt run is replaced by per-segment indexes, most of which must be rebuilt, and is then
 * merged again in the background.
 */
final class IndexReplacer {
    private static final Logger log = LoggerFactory.getLogger(IndexReplacer.class);

    private final IndexTableStore store;
    private final IndexViewManager snapshots;
    private final ReindexedSegmentTracker reindexed;

    IndexReplacer(IndexTableStore store, IndexViewManager snapshots) {
        this.store = store;
        this.snapshots = snapshots;
        this.reindexed = new ReindexedSegmentTracker(store);
    }

    /**
     * Replaces a segment's part tables with the joined table. The bookmarks are deleted first,
     * because compaction may rewrite the segment as soon as it has its own table.
     */
    synchronized void useJoined(IndexTable joined) throws IOException {
        snapshots.merge(store.withoutParts(joined));
    }

    /** Reindexes a compacted segment. A covering run picks up the index when it is rewritten. */
    synchronized void renew(int segment) throws IOException {
        IndexTable fresh = store.renew(segment);
        reindexed.add(segment);
        snapshots.peek().wholeTables().stream()
                .filter(table -> table.segments().equals(fresh.segments()))
                .findFirst()
                .ifPresentOrElse(stale -> snapshots.repair(stale, List.of(fresh)), fresh::discard);
    }

    /** Returns the segments in a range that were reindexed, so that their run entries are stale. */
    synchronized Set<Integer> staleIn(SegmentRange range) throws IOException {
        reindexed.loadFromDisk(snapshots.peek().wholeTables());
        return reindexed.within(range);
    }

    /** Opens the tables of reindexed segments, which override stale entries in a merge. */
    synchronized ReindexedSegmentTracker.PinnedTables pinReindexed(SegmentRange range)
            throws IOException {
        reindexed.loadFromDisk(snapshots.peek().wholeTables());
        return reindexed.hold(range);
    }

    /** Replaces the inputs of a merge with the new run. Older snapshots can still read them. */
    synchronized void useRun(
            IndexTable run, List<IndexTable> inputs, ReindexedSegmentTracker.PinnedTables merged)
            throws IOException {
        SegmentRange range = run.segments();
        if (inputs.size() == 1 && !snapshots.peek().tables().containsAll(inputs)) {
            run.discard(); // the input was found corrupt, and the shared directory deleted
            store.deleteRun(range);
            return;
        }
        snapshots.merge(run);
        reindexed.onMerged(range, merged);
        for (IndexTable input : inputs) {
            if (!input.isSingleSegment() && !input.segments().equals(range))
                store.deleteRun(input.segments());
        }
        store.deleteSegments(range, reindexed::contains);
    }

    /**
     * Rebuilds a corrupt index; returns false if another thread has already replaced it.
     *
     * @throws IOException if the rebuild fails, in particular if frames cannot be read
     */
    synchronized boolean replace(CorruptIndexException corrupt) throws IOException {
        IndexView snapshot = snapshots.acquire();
        try {
            Optional<IndexTable> table =
                    snapshot.tables().stream().filter(t -> t.has(corrupt.openState())).findFirst();
            int segment = corrupt.file().firstSegment();
            boolean isReindexed = corrupt.file().isSingleSegment() && reindexed.contains(segment);
            if (table.isEmpty() && !isReindexed) return false;
            log.warn("rebuilding an index: {}", corrupt.getMessage());
            if (table.isPresent()) replace(table.get());
            else rebuild(segment).discard(); // the segment's own index, kept next to a run
            return true;
        } finally {
            snapshot.release();
        }
    }

    /** Rebuilds the index of a segment or run whose files are corrupt. */
    synchronized void rebuild(SegmentRange range) throws IOException {
        IndexView snapshot = snapshots.acquire();
        try {
            for (IndexTable table : snapshot.wholeTables()) {
                if (table.segments().equals(range)) replace(table);
                else if (range.length() == 1 && table.segments().contains(range)) {
                    rebuild(range.first()).discard(); // older releases keep it next to the run
                }
            }
        } finally {
            snapshot.release();
        }
    }

    private void replace(IndexTable corrupt) throws IOException {
        int first = corrupt.segments().first();
        if (corrupt.isSingleSegment()) {
            snapshots.repair(corrupt, List.of(store.rebuild(first, corrupt.part(), _ -> {})));
        } else {
            List<IndexTable> tables = openSegments(corrupt.segments());
            // Delete first: once the tables are visible, a merge may recreate the same files.
            try {
                store.deleteRun(corrupt.segments());
            } catch (IOException | RuntimeException | Error e) {
                tables.forEach(IndexTable::discard);
                throw e;
            }
            snapshots.repair(corrupt, tables);
        }
    }

    private IndexTable rebuild(int segment) throws IOException {
        return store.rebuild(segment, SegmentPart.WHOLE, _ -> {});
    }

    private List<IndexTable> openSegments(SegmentRange range) throws IOException {
        List<IndexTable> tables = new ArrayList<>(range.length());
        try {
            for (int segment = range.first(); segment <= range.last(); segment++) {
                tables.add(IndexTableRecovery.openOrRebuild(store, segment));
            }
            return tables;
        } catch (IOException | RuntimeException | Error e) {
            tables.forEach(IndexTable::discard);
            throw e;
        }
    }
}
