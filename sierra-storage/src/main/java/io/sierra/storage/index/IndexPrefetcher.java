package io.sierra.storage.index;

import java.io.IOException;
import java.util.List;

/**
 * Runs the lookups of a {@link IndexPrefetchBatch} batch against an {@link IndexView}, one step at
 * a time.
 *
 * <p>These variants gave no speedup: testing the filters in the loop that loads them; touching the
 * entries of ten tables in the loop that tests their filters (misses more than a few hundred
 * instructions apart do not overlap); reads without bounds checks; and 2 MiB pages for index files.
 */
final class IndexPrefetcher {
    private final IndexView snapshot;
    private final IndexSearcher lookups;
    private final IndexPrefetchBatch wanted;
    private final FoundEvent found = new FoundEvent();

    IndexPrefetcher(IndexView snapshot, IndexSearcher lookups, IndexPrefetchBatch wanted) {
        this.snapshot = snapshot;
        this.lookups = lookups;
        this.wanted = wanted;
    }

    /**
     * Runs the steps. Each loop has its own method: with the loops here, the JIT would compile all
     * steps again for each loop, which takes a quarter of its time in a server's first minute.
     */
    void run() throws IOException {
        MemoryPrefetchList places = wanted.prefetchRanges();
        places.addTouched(touchOpen());
        findFirstTables();
        addFilters(places);
        places.prefetchAll();
        findCandidates(places);
        places.prefetchAll();
        addAllEntries(places);
        places.prefetchAll();
        locateAll();
    }

    private void findFirstTables() {
        for (int n = 0; n < wanted.count(); n++) {
            wanted.setFirstTable(
                    n, snapshot.tablesWithout(wanted.kind(n), wanted.keyHigh(n), wanted.idTime(n)));
        }
    }

    private void findCandidates(MemoryPrefetchList places) throws IOException {
        for (int n = 0; n < wanted.count(); n++) {
            testFilters(n);
            addNextFilters(n, places);
        }
    }

    private void addAllEntries(MemoryPrefetchList places) throws IOException {
        for (int n = 0; n < wanted.count(); n++) {
            addEntries(n, places);
        }
    }

    private void locateAll() throws IOException {
        for (int n = 0; n < wanted.count(); n++) {
            found.clear();
            long number = locate(n);
            wanted.setFound(n, number, found);
        }
    }

    /** Loads the hash slots of the in-memory indexes into the CPU cache. */
    private long touchOpen() {
        long sum = 0;
        for (int n = 0; n < wanted.count(); n++) {
            sum += snapshot.touchRecent(wanted.kind(n), wanted.keyHigh(n), wanted.idTime(n));
        }
        for (OpenIndex index : snapshot.open()) {
            for (int n = 0; n < wanted.count(); n++) {
                sum += index.touch(wanted.kind(n), wanted.keyHigh(n));
            }
        }
        return sum;
    }

    /** Queues the filter lines table by table, because consecutive reads of one file are faster. */
    private void addFilters(MemoryPrefetchList places) throws IOException {
        List<IndexTable> tables = snapshot.tables();
        int first = tables.size();
        for (int n = 0; n < wanted.count(); n++) first = Math.min(first, wanted.firstTable(n));
        int end = Math.min(tables.size(), first + Long.SIZE);
        for (int i = first; i < end; i++) {
            for (int n = 0; n < wanted.count(); n++) {
                if (i < wanted.firstTable(n) || !tables.get(i).canHold(wanted.idTime(n))) continue;
                IndexFile file = tables.get(i).file(wanted.kind(n));
                file.addFilterLine(file.filterLineNumber(wanted.keyHigh(n)), places);
            }
        }
    }

    /** Tests the filters of up to 64 tables, stopping at the first match if that suffices. */
    private void testFilters(int n) throws IOException {
        List<IndexTable> tables = snapshot.tables();
        IndexKind kind = wanted.kind(n);
        long keyHigh = wanted.keyHigh(n);
        int first = wanted.firstTable(n);
        int end = Math.min(tables.size(), first + Long.SIZE);
        boolean onlyFirst = wanted.seeksLatest(n);
        long candidates = 0;
        int testedEnd = first;
        while (testedEnd < end && !(onlyFirst && candidates != 0)) {
            IndexTable table = tables.get(testedEnd);
            if (table.canHold(wanted.idTime(n)) && table.file(kind).mayContain(keyHigh)) {
                candidates |= 1L << (testedEnd - first);
            }
            testedEnd++;
        }
        wanted.setCandidates(n, testedEnd, candidates);
    }

    /**
     * Queues each candidate's next filter line, which records where the key's entries end. Few
     * candidates remain per lookup, so the lines are not grouped by table.
     */
    private void addNextFilters(int n, MemoryPrefetchList places) throws IOException {
        for (long remaining = wanted.candidates(n); remaining != 0; remaining &= remaining - 1) {
            IndexFile file = firstCandidate(n, remaining).file(wanted.kind(n));
            file.addFilterLine(file.filterLineNumber(wanted.keyHigh(n)) + 1, places);
        }
    }

    private void addEntries(int n, MemoryPrefetchList places) throws IOException {
        for (long remaining = wanted.candidates(n); remaining != 0; remaining &= remaining - 1) {
            firstCandidate(n, remaining)
                    .search(wanted.kind(n))
                    .addEntries(wanted.keyHigh(n), places);
        }
    }

    private IndexTable firstCandidate(int n, long candidates) {
        return snapshot.tables().get(wanted.firstTable(n) + Long.numberOfTrailingZeros(candidates));
    }

    private long locate(int n) throws IOException {
        CandidateIndexTableIterator candidates =
                lookups.candidates(
                        snapshot,
                        wanted.firstTable(n),
                        wanted.kind(n),
                        wanted.keyHigh(n),
                        wanted.idTime(n));
        candidates.startWith(wanted.testedEnd(n), wanted.candidates(n));
        if (wanted.kind(n) == IndexKind.EVENT) {
            lookups.findEvent(
                    snapshot,
                    wanted.keyHigh(n),
                    candidates,
                    location -> {
                        found.set(
                                location,
                                /* hasDefaultPartitionKey= */ false,
                                /* isSealed= */ false);
                        return true;
                    });
            return -1;
        }
        return lookups.lastUpTo(
                snapshot,
                wanted.kind(n),
                wanted.keyHigh(n),
                wanted.keyLow(n),
                wanted.number(n),
                found,
                candidates);
    }
}
