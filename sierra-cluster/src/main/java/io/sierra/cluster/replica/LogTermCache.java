package io.sierra.cluster.replica;

import io.sierra.storage.concurrent.OwnedBy;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/**
 * Caches the terms of log entries, to avoid disk reads. Terms never decrease within a log, so two
 * entries with the same term determine the term of every entry between them.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
final class LogTermCache {
    /** Maximum number of cached terms. */
    private static final int MAX_TERMS = 64;

    /** The known index range of each term, in log order. */
    private final List<TermRange> ranges = new ArrayList<>();

    /** Counts the calls of {@link #note}. */
    private long notes;

    private static final class TermRange {
        final long term;
        long first;
        long last;
        long notedAt;

        TermRange(long term, long index, long notedAt) {
            this.notedAt = notedAt;
            this.term = term;
            this.first = index;
            this.last = index;
        }
    }

    /** Returns the term of the entry at an index; -1 if it is not cached. */
    long termAt(long index) {
        for (int i = ranges.size() - 1; i >= 0; i--) {
            TermRange range = ranges.get(i);
            if (index > range.last) {
                return -1;
            }
            if (index >= range.first) {
                return range.term;
            }
        }
        return -1;
    }

    /** Records the term of the entry at an index. */
    void note(long index, long term) {
        int after = ranges.size();
        while (after > 0 && ranges.get(after - 1).term > term) {
            after--;
        }
        if (after > 0 && ranges.get(after - 1).term == term) {
            TermRange range = ranges.get(after - 1);
            range.first = Math.min(range.first, index);
            range.last = Math.max(range.last, index);
            range.notedAt = ++notes;
            return;
        }
        ranges.add(after, new TermRange(term, index, ++notes));
        if (ranges.size() > MAX_TERMS) {
            // Copies need the old terms that they have just read, and appends need the newest
            // terms.
            List<TermRange> older = ranges.subList(0, MAX_TERMS / 2);
            older.remove(Collections.min(older, Comparator.comparingLong(range -> range.notedAt)));
        }
    }

    /** Forgets the entries from {@code index} on, which have been replaced in the log. */
    void dropFrom(long index) {
        while (!ranges.isEmpty() && ranges.getLast().first >= index) {
            ranges.removeLast();
        }
        if (!ranges.isEmpty()) {
            ranges.getLast().last = Math.min(ranges.getLast().last, index - 1);
        }
    }
}
