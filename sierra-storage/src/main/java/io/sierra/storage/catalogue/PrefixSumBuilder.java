package io.sierra.storage.catalogue;

import java.util.TreeSet;
import org.agrona.collections.Int2ObjectHashMap;

/**
 * Running totals of the streams in a file, so that a count of any range of names reads a few blocks
 * at each of its ends. The blocks are in groups. For each group after the first, and for each
 * partition with streams before it, the file ends with a row of the kind {@link RowKind#SUM}.
 */
final class PrefixSumBuilder {
    /** Blocks of a group, for up to {@link #PARTITIONS} partitions. */
    private static final int GROUP_BLOCKS = 16;

    /** More partitions make longer groups, so the sums stay a small part of the file. */
    private static final int PARTITIONS = 32;

    /** Streams and events so far, by partition. */
    private final Int2ObjectHashMap<long[]> totals = new Int2ObjectHashMap<>();

    private final PackedRowBuffer rows = new PackedRowBuffer();
    private int partitions;

    /** Blocks of a group in a file with rows of so many partitions. */
    static long groupBlocks(int partitions) {
        return (long) GROUP_BLOCKS * Math.max(1, Math.ceilDiv(partitions, PARTITIONS));
    }

    /** The first row of a group's sums; its number is first the group, then the partition. */
    static CatalogueRow firstOf(long group) {
        return CatalogueRow.of(RowKind.SUM, CatalogueRow.NO_NAME, group << Short.SIZE);
    }

    /** Takes the next row of the file. */
    void add(CatalogueRow row) {
        if (row.kind() == RowKind.PARTITION) partitions++;
        if (row.kind() != RowKind.STREAM) return;
        long[] total = totals.computeIfAbsent(row.partitionId(), _ -> new long[2]);
        total[0] += row.streams();
        total[1] += row.events();
    }

    /** Notes that the next row is the first of a block. */
    void beginBlock(long number) {
        if (number % groupBlocks(partitions) != 0) return;
        long first = firstOf(number / groupBlocks(partitions)).number();
        for (int id : new TreeSet<>(totals.keySet())) {
            rows.add(CatalogueRow.of(RowKind.SUM, CatalogueRow.NO_NAME, first | id, totals.get(id)));
        }
    }

    RowCursor rows() {
        return rows.cursor();
    }
}
