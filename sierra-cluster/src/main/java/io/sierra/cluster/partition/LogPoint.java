package io.sierra.cluster.partition;

import java.util.Comparator;

/**
 * The term and index of a log entry. Log ends compare by term first, because a log with an entry
 * from a later leader contains everything committed before that leader's term.
 *
 * @param index 1-based; 0, with term 0, denotes the start of the log
 */
public record LogPoint(long term, long index) implements Comparable<LogPoint> {
    static final LogPoint START = new LogPoint(0, 0);

    private static final Comparator<LogPoint> ORDER =
            Comparator.comparingLong(LogPoint::term).thenComparingLong(LogPoint::index);

    @Override
    public int compareTo(LogPoint other) {
        return ORDER.compare(this, other);
    }
}
