package io.sierra.server.retention;

import io.sierra.protocol.event.Deadline;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Plans the tombstones (events that record a deletion) that remove a partition's obsolete records
 * of deadlines (scheduled events). Each tombstone covers a range of the partition's sequence
 * numbers.
 *
 * <p>The planner receives every record of a range in ascending order. A tombstone begins and ends
 * at an obsolete record, and exempts the streams of the kept records in between. Where that is
 * impossible, or costs more than another tombstone, a new tombstone begins.
 */
final class DeadlineTombstonePlanner {
    /** Maximum number of streams that one tombstone exempts. */
    static final int MAX_EXEMPT_STREAMS = 200;

    /** This many exemptions take about as many bytes as a tombstone. */
    static final int MAX_CONSECUTIVE_EXEMPTIONS = 20;

    private static final long NONE = -1;

    private final List<Planned> planned = new ArrayList<>();

    /** The range and the exemptions of the tombstone that can still grow. */
    private long first = NONE;

    private long last;
    private final Set<String> exempt = new TreeSet<>();

    /** The streams that the tombstone must also exempt if it grows. */
    private final Set<String> keptAfterLast = new HashSet<>();

    /** A tombstone for the sequences from {@code first} up to but excluding {@code end}. */
    record Planned(long first, long end, List<String> except) {}

    void remove(long sequence) {
        if (exempt.size() + keptAfterLast.size() > MAX_EXEMPT_STREAMS) {
            endTombstone();
        }
        exempt.addAll(keptAfterLast);
        keptAfterLast.clear();
        first = first == NONE ? sequence : first;
        last = sequence;
    }

    /**
     * Keeps a record.
     *
     * @param lastRemoved the sequence of the stream's newest record to remove, or -1
     */
    void keep(String stream, long lastRemoved) {
        if (first == NONE || exempt.contains(stream)) {
            return;
        }
        keptAfterLast.add(stream);
        boolean wouldKeepOthers = lastRemoved >= first || stream.endsWith("*");
        if (wouldKeepOthers || keptAfterLast.size() > MAX_CONSECUTIVE_EXEMPTIONS) {
            endTombstone();
        }
    }

    /** Completes the current tombstone. Must be called at the end of each range. */
    void endTombstone() {
        if (first != NONE) {
            exempt.add(Deadline.PREFIX); // a valid stream id, but never one of records
            planned.add(new Planned(first, last + 1, List.copyOf(exempt)));
        }
        first = NONE;
        exempt.clear();
        keptAfterLast.clear();
    }

    List<Planned> planned() {
        return planned;
    }
}
