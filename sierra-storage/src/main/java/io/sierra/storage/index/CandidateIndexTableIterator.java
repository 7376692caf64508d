package io.sierra.storage.index;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Iterates, newest first, over the index tables whose Bloom filters may contain a key.
 *
 * <p>The first table is probed alone, because it answers most lookups. For later tables, one filter
 * bit each is read without branching, so that the cache misses overlap. Only the few tables that
 * pass get the full filter test.
 */
final class CandidateIndexTableIterator {
    private static final int BATCH_SIZE = 16;

    private final List<IndexTable> tables;
    private final IndexKind kind;
    private final long hash;
    private final long idTime;
    private final @Nullable IndexLookupCounters cost;

    /** Exclusive end of the tables whose first filter bit has been read. */
    private int end;

    /** Index of the first table in the current batch. */
    private int batchStart;

    /** Bit mask of the batch's unvisited candidates; bit 0 stands for {@link #batchStart}. */
    private long remaining;

    private int current;

    /** Exclusive end of the tables that have already had the full filter test. */
    private int testedEnd;

    /** Index of the first table to probe; newer tables are known not to contain the key. */
    private final int from;

    CandidateIndexTableIterator(
            List<IndexTable> tables,
            int from,
            IndexKind kind,
            long hash,
            long idTime,
            @Nullable IndexLookupCounters cost) {
        this.from = from;
        this.batchStart = from;
        this.end = from;
        this.tables = tables;
        this.kind = kind;
        this.hash = hash;
        this.idTime = idTime;
        this.cost = cost;
    }

    /**
     * Resumes after a prefetch that has tested up to {@value Long#SIZE} tables.
     *
     * @param tested exclusive end of the tested tables
     * @param candidates bit mask of the tables that passed; bit 0 stands for the first table
     */
    void startWith(int tested, long candidates) {
        remaining = candidates;
        end = tested;
        testedEnd = tested;
    }

    /** Advances to the next candidate table; returns false if there is none. */
    boolean next() throws CorruptIndexException {
        while (true) {
            if (remaining == 0 && !probeNextBatch()) return false;
            current = batchStart + Long.numberOfTrailingZeros(remaining);
            remaining &= remaining - 1;
            if (current < testedEnd || table().file(kind).mayContain(hash)) {
                if (cost != null) cost.countSearch();
                return true;
            }
        }
    }

    IndexTable table() {
        return tables.get(current);
    }

    private boolean probeNextBatch() throws CorruptIndexException {
        while (remaining == 0 && end < tables.size()) {
            batchStart = end;
            end =
                    batchStart == from
                            ? batchStart + 1
                            : Math.min(batchStart + BATCH_SIZE, tables.size());
            for (int i = batchStart; i < end; i++) {
                if (!tables.get(i).canHold(idTime)) continue;
                if (cost != null) cost.countProbes(1);
                remaining |= tables.get(i).file(kind).filterBit(hash) << (i - batchStart);
            }
        }
        return remaining != 0;
    }
}
