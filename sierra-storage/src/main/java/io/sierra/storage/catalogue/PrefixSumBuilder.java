package io.sierra.storage.catalogue;

import java.util.TreeSet;
import org.agrona.collections.Int2ObjectHashMap;

/**
 * Builds the running totals (prefix sums) of streams and events in a stream catalogue file, so that
 * counting any range of stream names reads only a few blocks at each end. The file's blocks are
 * divided into groups. The file ends with one {@link CatalogueRowKind#SUM} row for each group after
 * the first and each partition that has streams before that group.
 */
final class PrefixSumBuilder {
    /** Number of blocks per group, for up to {@link #PARTITIONS} partitions. */
    private static final int GROUP_BLOCKS = 16;

    /** Block groups grow for every this many partitions, which keeps the sum rows few. */
    private static final int PARTITIONS = 32;

    /** Running totals of streams and events, by partition. */
    private final Int2ObjectHashMap<long[]> totals = new Int2ObjectHashMap<>();

    private final PackedRowBuffer rows = new PackedRowBuffer();
    private int partitions;

    /** Returns the number of blocks per group in a file with this many partitions. */
    static long groupBlocks(int partitions) {
        return (long) GROUP_BLOCKS * Math.max(1, Math.ceilDiv(partitions, PARTITIONS));
    }

    /** Returns the smallest key of a group's sum rows, whose number is group, then partition. */
    static CatalogueRow firstOf(long group) {
        return CatalogueRow.of(CatalogueRowKind.SUM, CatalogueRow.NO_NAME, group << Short.SIZE);
    }

    /** Adds the file's next row to the running totals. */
    void add(CatalogueRow row) {
        if (row.kind() == CatalogueRowKind.PARTITION) partitions++;
        if (row.kind() != CatalogueRowKind.STREAM) return;
        long[] total = totals.computeIfAbsent(row.partitionId(), _ -> new long[2]);
        total[0] += row.streams();
        total[1] += row.events();
    }

    /** Starts a new block, and records the totals if the block starts a group. */
    void beginBlock(long number) {
        if (number % groupBlocks(partitions) != 0) return;
        long first = firstOf(number / groupBlocks(partitions)).number();
        for (int id : new TreeSet<>(totals.keySet())) {
            rows.add(
                    CatalogueRow.of(
                            CatalogueRowKind.SUM,
                            CatalogueRow.NO_NAME,
                            first | id,
                            totals.get(id)));
        }
    }

    RowCursor rows() {
        return rows.cursor();
    }
}
