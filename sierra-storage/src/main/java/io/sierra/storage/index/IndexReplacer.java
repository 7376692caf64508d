package io.sierra.storage.index;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces tables that are in use: by merged ones, and by rebuilt ones if they turn out bad. These
 * exclude each other, so no file is deleted that a rebuild needs; nothing else waits.
 *
 * <p>A bad run gives way to the indexes of its segments, most of which have to be rebuilt, and is
 * merged again in the background.
 */
final class IndexReplacer {
    private static final Logger log = LoggerFactory.getLogger(IndexReplacer.class);

    private final TableStore store;
    private final Snapshots snapshots;

    IndexReplacer(TableStore store, Snapshots snapshots) {
        this.store = store;
        this.snapshots = snapshots;
    }

    /**
     * Puts the table of a segment in the place of its parts. Their bookmarks go first: the segment
     * may be written again, without erased events, as soon as it has its table.
     */
    synchronized void useJoined(SealedTable joined) throws IOException {
        snapshots.merge(store.withoutParts(joined));
    }

    /** Puts a run in the place of its inputs, which readers of an older snapshot may still read. */
    synchronized void useRun(SealedTable run, List<SealedTable> inputs) throws IOException {
        snapshots.merge(run);
        for (SealedTable input : inputs) {
            if (!input.isOfOneSegment()) store.deleteRun(input.segments());
        }
        store.deleteSegments(run.segments());
    }

    /**
     * Replaces a bad index, unless another thread has done so.
     *
     * @return whether it was in use and has been replaced
     * @throws IOException if that fails, in particular if frames cannot be read
     */
    synchronized boolean replace(CorruptIndexException bad) throws IOException {
        Snapshot snapshot = snapshots.acquire();
        try {
            Optional<SealedTable> table =
                    snapshot.tables().stream().filter(t -> t.has(bad.seen())).findFirst();
            if (table.isEmpty()) return false;
            log.warn("rebuilding: {}", bad.getMessage());
            replace(table.get());
            return true;
        } finally {
            snapshot.release();
        }
    }

    /** Rebuilds the index of these segments, whose files are corrupt. */
    synchronized void rebuild(SegmentRange range) throws IOException {
        Snapshot snapshot = snapshots.acquire();
        try {
            for (SealedTable table : snapshot.wholeTables()) {
                if (table.segments().equals(range)) replace(table);
                else if (range.length() == 1 && table.segments().contains(range)) {
                    rebuild(range.first()).discard(); // older releases keep it beside the run
                }
            }
        } finally {
            snapshot.release();
        }
    }

    private void replace(SealedTable bad) throws IOException {
        int first = bad.segments().first();
        if (bad.isOfOneSegment()) {
            snapshots.repair(bad, List.of(store.rebuild(first, bad.part(), _ -> {})));
        } else {
            List<SealedTable> tables = openSegments(bad.segments());
            // First, since visible tables may be merged to files of the same name.
            try {
                store.deleteRun(bad.segments());
            } catch (IOException | RuntimeException | Error e) {
                tables.forEach(SealedTable::discard);
                throw e;
            }
            snapshots.repair(bad, tables);
        }
    }

    private SealedTable rebuild(int segment) throws IOException {
        return store.rebuild(segment, Part.WHOLE, _ -> {});
    }

    private List<SealedTable> openSegments(SegmentRange range) throws IOException {
        List<SealedTable> tables = new ArrayList<>(range.length());
        try {
            for (int segment = range.first(); segment <= range.last(); segment++) {
                tables.add(TableRecovery.openOrRebuild(store, segment));
            }
            return tables;
        } catch (IOException | RuntimeException | Error e) {
            tables.forEach(SealedTable::discard);
            throw e;
        }
    }
}
