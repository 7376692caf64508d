package io.sierra.storage.index;

import java.io.IOException;
import java.util.List;

/**
 * The steps of the look-ups of a {@link Prefetch} in one {@link IndexSnapshot}.
 *
 * <p>Tried without gain: asking the filters in the loop that brings their lines; touching the
 * entries of ten tables in the loop that asks their filters, since reads that are more than a few
 * hundred instructions apart are not waited for together; reading by address, without the checks of
 * a segment; index files in pages of 2 MiB.
 */
final class IndexPrefetcher {
    private final IndexSnapshot snapshot;
    private final IndexSearcher lookups;
    private final Prefetch wanted;
    private final FoundEvent found = new FoundEvent();

    IndexPrefetcher(IndexSnapshot snapshot, IndexSearcher lookups, Prefetch wanted) {
        this.snapshot = snapshot;
        this.lookups = lookups;
        this.wanted = wanted;
    }

    void run() throws IOException {
        TouchList places = wanted.places();
        places.addTouched(touchOpen());
        for (int n = 0; n < wanted.count(); n++) {
            wanted.setFirstTable(n, snapshot.tablesWithout(wanted.kind(n), wanted.keyHigh(n)));
        }
        addFilters(places);
        places.touch();
        for (int n = 0; n < wanted.count(); n++) {
            askFilters(n);
            addNextFilters(n, places);
        }
        places.touch();
        for (int n = 0; n < wanted.count(); n++) {
            addEntries(n, places);
        }
        places.touch();
        for (int n = 0; n < wanted.count(); n++) {
            found.clear();
            long number = locate(n);
            wanted.setFound(n, number, found);
        }
    }

    /** Touches indexes on the heap: look-ups wait for a table's reference, the table and a slot. */
    private long touchOpen() {
        long sum = 0;
        for (int n = 0; n < wanted.count(); n++) {
            sum += snapshot.touchRecent(wanted.kind(n), wanted.keyHigh(n));
        }
        for (OpenIndex index : snapshot.open()) {
            for (int n = 0; n < wanted.count(); n++) {
                sum += index.touch(wanted.kind(n), wanted.keyHigh(n));
            }
        }
        return sum;
    }

    /** Adds lines table by table, since places of one file are read faster in a row. */
    private void addFilters(TouchList places) throws IOException {
        List<IndexTable> tables = snapshot.tables();
        int first = tables.size();
        for (int n = 0; n < wanted.count(); n++) first = Math.min(first, wanted.firstTable(n));
        int end = Math.min(tables.size(), first + Long.SIZE);
        for (int i = first; i < end; i++) {
            for (int n = 0; n < wanted.count(); n++) {
                if (i < wanted.firstTable(n)) continue;
                IndexFile file = tables.get(i).file(wanted.kind(n));
                file.addFilterLine(file.filterLineNumber(wanted.keyHigh(n)), places);
            }
        }
    }

    /** Asks the tables, as far as there are bits for them, and as far as a look-up has to. */
    private void askFilters(int n) throws IOException {
        List<IndexTable> tables = snapshot.tables();
        IndexKind kind = wanted.kind(n);
        long keyHigh = wanted.keyHigh(n);
        int first = wanted.firstTable(n);
        int end = Math.min(tables.size(), first + Long.SIZE);
        boolean onlyFirst = wanted.isOfEnd(n);
        long candidates = 0;
        int asked = first;
        while (asked < end && !(onlyFirst && candidates != 0)) {
            if (tables.get(asked).file(kind).mayContain(keyHigh)) {
                candidates |= 1L << (asked - first);
            }
            asked++;
        }
        wanted.setCandidates(n, asked, candidates);
    }

    /**
     * Adds the lines that tell where the entries of a key's own line end, look-up by look-up, since
     * few tables are left for each.
     */
    private void addNextFilters(int n, TouchList places) throws IOException {
        for (long left = wanted.candidates(n); left != 0; left &= left - 1) {
            IndexFile file = firstOf(n, left).file(wanted.kind(n));
            file.addFilterLine(file.filterLineNumber(wanted.keyHigh(n)) + 1, places);
        }
    }

    private void addEntries(int n, TouchList places) throws IOException {
        for (long left = wanted.candidates(n); left != 0; left &= left - 1) {
            firstOf(n, left).search(wanted.kind(n)).addEntries(wanted.keyHigh(n), places);
        }
    }

    private IndexTable firstOf(int n, long candidates) {
        return snapshot.tables().get(wanted.firstTable(n) + Long.numberOfTrailingZeros(candidates));
    }

    private long locate(int n) throws IOException {
        CandidateTables candidates =
                lookups.candidates(
                        snapshot, wanted.firstTable(n), wanted.kind(n), wanted.keyHigh(n));
        candidates.startWith(wanted.asked(n), wanted.candidates(n));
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
