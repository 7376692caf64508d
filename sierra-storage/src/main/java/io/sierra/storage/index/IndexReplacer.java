package io.sierra.storage.index;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces tables that are in use: by merged ones, and by rebuilt ones if they are bad or stale.
 * These exclude each other, so no file is deleted that a rebuild needs; nothing else waits.
 *
 * <p>A bad run gives way to the indexes of its segments, most of which have to be rebuilt, and is
 * merged again in the background.
 */
final class IndexReplacer {
    private static final Logger log = LoggerFactory.getLogger(IndexReplacer.class);

    private final IndexTableStore store;
    private final IndexSnapshotManager snapshots;
    private final ReindexedSegmentTracker renewed;

    IndexReplacer(IndexTableStore store, IndexSnapshotManager snapshots) {
        this.store = store;
        this.snapshots = snapshots;
        this.renewed = new ReindexedSegmentTracker(store);
    }

    /**
     * Puts the table of a segment in the place of its parts. Their bookmarks go first: the segment
     * may be written again, without erased events, as soon as it has its table.
     */
    synchronized void useJoined(IndexTable joined) throws IOException {
        snapshots.merge(store.withoutParts(joined));
    }

    /**
     * Makes the index of a sealed segment again; in a run it is used when that is written again.
     */
    synchronized void renew(int segment) throws IOException {
        IndexTable fresh = store.renew(segment);
        renewed.add(segment);
        snapshots.peek().wholeTables().stream()
                .filter(table -> table.segments().equals(fresh.segments()))
                .findFirst()
                .ifPresentOrElse(stale -> snapshots.repair(stale, List.of(fresh)), fresh::discard);
    }

    /** Segments of a range whose entries in a run are stale. */
    synchronized Set<Integer> staleIn(SegmentRange range) throws IOException {
        renewed.findBeside(snapshots.peek().wholeTables());
        return renewed.within(range);
    }

    /** Tables that a merge of these segments has to prefer to its inputs. */
    synchronized ReindexedSegmentTracker.Held holdRenewed(SegmentRange range) throws IOException {
        renewed.findBeside(snapshots.peek().wholeTables());
        return renewed.hold(range);
    }

    /** Puts a run in the place of its inputs, which readers of an older snapshot may still read. */
    synchronized void useRun(IndexTable run, List<IndexTable> inputs, ReindexedSegmentTracker.Held merged)
            throws IOException {
        SegmentRange range = run.segments();
        if (inputs.size() == 1 && !snapshots.peek().tables().containsAll(inputs)) {
            run.discard(); // the stale one was found bad meanwhile, and their directory was deleted
            store.deleteRun(range);
            return;
        }
        snapshots.merge(run);
        renewed.onMerged(range, merged);
        for (IndexTable input : inputs) {
            if (!input.isOfOneSegment() && !input.segments().equals(range))
                store.deleteRun(input.segments());
        }
        store.deleteSegments(range, renewed::contains);
    }

    /**
     * Replaces a bad index, unless another thread has done so.
     *
     * @return whether it was in use and has been replaced
     * @throws IOException if that fails, in particular if frames cannot be read
     */
    synchronized boolean replace(CorruptIndexException bad) throws IOException {
        IndexSnapshot snapshot = snapshots.acquire();
        try {
            Optional<IndexTable> table =
                    snapshot.tables().stream().filter(t -> t.has(bad.seen())).findFirst();
            int segment = bad.file().firstSegment();
            boolean isRenewed = bad.file().isOfOneSegment() && renewed.contains(segment);
            if (table.isEmpty() && !isRenewed) return false;
            log.warn("rebuilding an index: {}", bad.getMessage());
            if (table.isPresent()) replace(table.get());
            else rebuild(segment).discard(); // beside a run
            return true;
        } finally {
            snapshot.release();
        }
    }

    /** Rebuilds the index of these segments, whose files are corrupt. */
    synchronized void rebuild(SegmentRange range) throws IOException {
        IndexSnapshot snapshot = snapshots.acquire();
        try {
            for (IndexTable table : snapshot.wholeTables()) {
                if (table.segments().equals(range)) replace(table);
                else if (range.length() == 1 && table.segments().contains(range)) {
                    rebuild(range.first()).discard(); // older releases keep it beside the run
                }
            }
        } finally {
            snapshot.release();
        }
    }

    private void replace(IndexTable bad) throws IOException {
        int first = bad.segments().first();
        if (bad.isOfOneSegment()) {
            snapshots.repair(bad, List.of(store.rebuild(first, bad.part(), _ -> {})));
        } else {
            List<IndexTable> tables = openSegments(bad.segments());
            // First, since visible tables may be merged to files of the same name.
            try {
                store.deleteRun(bad.segments());
            } catch (IOException | RuntimeException | Error e) {
                tables.forEach(IndexTable::discard);
                throw e;
            }
            snapshots.repair(bad, tables);
        }
    }

    private IndexTable rebuild(int segment) throws IOException {
        return store.rebuild(segment, Part.WHOLE, _ -> {});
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
