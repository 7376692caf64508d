package io.sierra.cluster.partition;

import java.util.Comparator;

/**
 * Identifies a log entry by its term and index, as in Raft. The ends of two logs compare by term
 * first, because a log with an entry from a later leader contains everything committed before that
 * leader's term.
 *
 * @param index 1-based; 0, with term 0, denotes the start of the log
 */
public record TermIndex(long term, long index) implements Comparable<TermIndex> {
    static final TermIndex START = new TermIndex(0, 0);

    private static final Comparator<TermIndex> ORDER =
            Comparator.comparingLong(TermIndex::term).thenComparingLong(TermIndex::index);

    @Override
    public int compareTo(TermIndex other) {
        return ORDER.compare(this, other);
    }
}
