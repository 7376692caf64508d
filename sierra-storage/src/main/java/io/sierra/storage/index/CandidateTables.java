package io.sierra.storage.index;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tables that may have a key, by their filters, in order. The first one is asked alone, since it
 * has most of what is asked for. Of each later one a first bit is read without a branch, so that
 * the processor waits for all of these lines together; only the few tables that are left are asked
 * for the other bits.
 */
final class CandidateTables {
    private static final int AT_ONCE = 16;

    private final List<IndexTable> tables;
    private final IndexKind kind;
    private final long hash;
    private final @Nullable LookupCost cost;

    /** Exclusive end of the tables that have been looked at. */
    private int end;

    /** First table of the group that was looked at last. */
    private int first;

    /** Bits of the tables in that group still to be asked; the lowest is {@link #first}. */
    private long left;

    private int current;

    /** Exclusive end of the tables whose filters have been asked for all bits. */
    private int askedEnd;

    /** Number of the first table that is asked. */
    private final int from;

    /**
     * Begins before the first one.
     *
     * @param from number of the newest tables that are known not to have the key
     */
    CandidateTables(
            List<IndexTable> tables,
            int from,
            IndexKind kind,
            long hash,
            @Nullable LookupCost cost) {
        this.from = from;
        this.first = from;
        this.end = from;
        this.tables = tables;
        this.kind = kind;
        this.hash = hash;
        this.cost = cost;
    }

    /**
     * Begins after tables that have been asked: the first ones, {@value Long#SIZE} at most.
     *
     * @param asked exclusive end of these tables
     * @param candidates those whose bit is 1 may have it; the lowest bit is of the first table
     */
    void startWith(int asked, long candidates) {
        left = candidates;
        end = asked;
        askedEnd = asked;
    }

    /** Moves to the next one, the first one at the first call; false at the end. */
    boolean next() throws CorruptIndexException {
        while (true) {
            if (left == 0 && !lookAtMore()) return false;
            current = first + Long.numberOfTrailingZeros(left);
            left &= left - 1;
            if (current < askedEnd || table().file(kind).mayContain(hash)) {
                if (cost != null) cost.countSearch();
                return true;
            }
        }
    }

    IndexTable table() {
        return tables.get(current);
    }

    private boolean lookAtMore() throws CorruptIndexException {
        while (left == 0 && end < tables.size()) {
            first = end;
            end = first == from ? first + 1 : Math.min(first + AT_ONCE, tables.size());
            if (cost != null) cost.countProbes(end - first);
            for (int i = first; i < end; i++) {
                left |= tables.get(i).file(kind).filterBit(hash) << (i - first);
            }
        }
        return left != 0;
    }
}
