package io.sierra.storage.index;

import io.sierra.storage.io.PagePreloader;
import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Runs lookups against an {@link IndexView}, searching the newest segments first. */
final class IndexSearcher {
    /** Lookup counters; null except in tests, because contention would slow down lookups. */
    private @Nullable IndexLookupCounters cost;

    /** Returns a stream's last version or a partition's last sequence, or -1 if none. */
    long last(IndexView snapshot, IndexKind kind, long keyHigh, long keyLow) throws IOException {
        for (OpenIndex index : snapshot.open()) {
            long last = index.series(kind).lastNumber(keyHigh, keyLow);
            if (last >= 0) return last;
        }
        CandidateIndexTableIterator candidates = candidates(snapshot, kind, keyHigh);
        while (candidates.next()) {
            PositionIndexFile series = candidates.table().series(kind);
            long last = series.lastNumber(keyHigh, keyLow);
            if (last >= 0) return last;
        }
        return -1;
    }

    /** Locates up to {@code max} consecutive events from {@code first}; returns the count. */
    int locate(
            IndexView snapshot,
            IndexKind kind,
            long keyHigh,
            long keyLow,
            long first,
            long[] locations,
            int max)
            throws IOException {
        Arrays.fill(locations, 0, max, FrameLocation.NONE);
        long end = first + max;
        for (OpenIndex index : snapshot.open()) {
            MemoryPositionIndex series = index.series(kind);
            end = series.locate(keyHigh, keyLow, first, end, index.segmentNumber(), locations);
            if (end <= first) return countLocated(locations, max);
        }
        if (first == 0 && PagePreloader.hasRecentMisses()) {
            requestEntries(snapshot, kind, keyHigh);
        }
        CandidateIndexTableIterator candidates = candidates(snapshot, kind, keyHigh);
        while (candidates.next()) {
            PositionIndexFile series = candidates.table().series(kind);
            end = series.locate(keyHigh, keyLow, first, end, locations);
            if (end <= first) return countLocated(locations, max);
        }
        return countLocated(locations, max);
    }

    /**
     * Reads a key's entries from all tables concurrently, for a lookup that must visit them all.
     */
    private static void requestEntries(IndexView snapshot, IndexKind kind, long keyHigh)
            throws IOException {
        MemoryPrefetchList resident = new MemoryPrefetchList();
        for (IndexTable table : snapshot.tables()) {
            IndexFile file = table.file(kind);
            file.addFilterLine(file.filterLineNumber(keyHigh), resident);
        }
        for (IndexTable table : snapshot.tables()) {
            if (table.file(kind).mayContain(keyHigh)) {
                table.search(kind).addEntries(keyHigh, resident);
            }
        }
    }

    private static int countLocated(long[] locations, int max) {
        int count = 0;
        while (count < max && locations[count] != FrameLocation.NONE) count++;
        return count;
    }

    /** Returns the last version or sequence up to {@code number}, or -1; fills {@code found}. */
    long lastUpTo(
            IndexView snapshot,
            IndexKind kind,
            long keyHigh,
            long keyLow,
            long number,
            FoundEvent found)
            throws IOException {
        CandidateIndexTableIterator candidates = candidates(snapshot, kind, keyHigh);
        return lastUpTo(snapshot, kind, keyHigh, keyLow, number, found, candidates);
    }

    /** Returns the highest version or sequence up to {@code number} in candidate tables. */
    long lastUpTo(
            IndexView snapshot,
            IndexKind kind,
            long keyHigh,
            long keyLow,
            long number,
            FoundEvent found,
            CandidateIndexTableIterator candidates)
            throws IOException {
        for (OpenIndex index : snapshot.open()) {
            MemoryPositionIndex series = index.series(kind);
            long last =
                    series.lastNumberUpTo(keyHigh, keyLow, number, index.segmentNumber(), found);
            if (last >= 0) return last;
        }
        while (candidates.next()) {
            PositionIndexFile series = candidates.table().series(kind);
            long last = series.lastNumberUpTo(keyHigh, keyLow, number, found);
            if (last >= 0) return last;
        }
        return -1;
    }

    /** Returns the lowest version or sequence from {@code number} on, or -1. */
    long firstFrom(IndexView snapshot, IndexKind kind, long keyHigh, long keyLow, long number)
            throws IOException {
        long first = -1;
        for (OpenIndex index : snapshot.open()) {
            long found = index.series(kind).firstNumberFrom(keyHigh, keyLow, number);
            if (found >= 0) first = found; // older indexes come later and hold lower numbers
        }
        CandidateIndexTableIterator candidates = candidates(snapshot, kind, keyHigh);
        while (candidates.next()) {
            PositionIndexFile series = candidates.table().series(kind);
            long found = series.firstNumberFrom(keyHigh, keyLow, number);
            if (found >= 0) first = found;
        }
        return first;
    }

    /** Offers a hash's locations to the predicate, newest first; true if one is accepted. */
    boolean findEvent(IndexView snapshot, long hash, long idTime, FrameLocationPredicate candidate)
            throws IOException {
        int from = snapshot.tablesWithout(IndexKind.EVENT, hash, idTime);
        CandidateIndexTableIterator candidates =
                candidates(snapshot, from, IndexKind.EVENT, hash, idTime);
        return findEvent(snapshot, hash, candidates, candidate);
    }

    boolean findEvent(
            IndexView snapshot,
            long hash,
            CandidateIndexTableIterator candidates,
            FrameLocationPredicate candidate)
            throws IOException {
        for (OpenIndex index : snapshot.open()) {
            if (findEvent(index, hash, candidate)) return true;
        }
        while (candidates.next()) {
            if (findEvent(candidates.table().events(), hash, candidate)) return true;
        }
        return false;
    }

    /** Starts counting the cost of lookups. For single-threaded tests. */
    IndexLookupCounters count() {
        IndexLookupCounters fresh = new IndexLookupCounters();
        cost = fresh;
        return fresh;
    }

    private static boolean findEvent(OpenIndex index, long hash, FrameLocationPredicate candidate)
            throws IOException {
        long units = FrameLocation.UNITS_END;
        while ((units = index.events().newestBelow(hash, units)) >= 0) {
            long location = FrameLocation.ofUnits(index.segmentNumber(), (int) units);
            if (candidate.test(location)) return true;
        }
        return false;
    }

    private static boolean findEvent(
            EventIdIndexFile events, long hash, FrameLocationPredicate candidate)
            throws IOException {
        long location = Long.MAX_VALUE;
        while ((location = events.newestBelow(hash, location)) != FrameLocation.NONE) {
            if (candidate.test(location)) return true;
        }
        return false;
    }

    private CandidateIndexTableIterator candidates(IndexView snapshot, IndexKind kind, long hash) {
        return candidates(
                snapshot,
                snapshot.tablesWithout(kind, hash, EventIdTimestamp.NONE),
                kind,
                hash,
                EventIdTimestamp.NONE);
    }

    /** Returns the candidate tables for a hash, skipping the {@code from} newest tables. */
    CandidateIndexTableIterator candidates(
            IndexView snapshot, int from, IndexKind kind, long hash, long idTime) {
        return new CandidateIndexTableIterator(snapshot.tables(), from, kind, hash, idTime, cost);
    }
}
