package io.sierra.storage.index;

import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Selects the index tables to merge, with a size-tiered policy. Tables belong to levels by length:
 * 1, fanOut, fanOut^2, … segments. Adjacent tables are merged once they add up to the next level,
 * so n segments need O(log n) tables, and each entry is copied O(log n) times. Levels are merged
 * independently, so a short merge never waits for a long merge.
 *
 * <p>All methods take the tables in ascending order, without gaps.
 *
 * @param maxLength maximum number of segments in a merged table
 */
public record TieredMergePolicy(int fanOut, int maxLength) {

    /** Returns the oldest range that merges into a table of {@code fanOut} segments. */
    Optional<SegmentRange> nextShort(List<SegmentRange> tables) {
        return oldestRangeReaching(tables, fanOut);
    }

    /** Returns the shortest due merge of a higher level, ignoring the newest small tables. */
    Optional<SegmentRange> nextLong(List<SegmentRange> tables) {
        int count = tables.size();
        while (count > 0 && tables.get(count - 1).length() < fanOut) count--;
        for (long length = (long) fanOut * fanOut; length <= maxLength; length *= fanOut) {
            Optional<SegmentRange> due = oldestRangeReaching(tables.subList(0, count), length);
            if (due.isPresent()) return due;
        }
        return Optional.empty();
    }

    /**
     * Returns the oldest adjacent tables that are each shorter than {@code length} but reach it
     * together. The last table is excluded if the result would exceed {@code maxLength}.
     */
    private Optional<SegmentRange> oldestRangeReaching(List<SegmentRange> tables, long length) {
        int first = 0;
        for (int last = 0; last < tables.size(); last++) {
            if (tables.get(last).length() >= length) {
                first = last + 1;
                continue;
            }
            SegmentRange range = of(tables, first, last);
            if (range.length() < length) continue;
            if (range.length() <= maxLength) return Optional.of(range);
            if (last - first > 1) return Optional.of(of(tables, first, last - 1));
            first = last;
        }
        return Optional.empty();
    }

    /**
     * Selects an optional merge for idle periods, so that lookups search one or two tables instead
     * of six: the newest tables, back to a table that they enlarge by at least 1 / fanOut.
     */
    Optional<SegmentRange> nextWhenIdle(List<SegmentRange> tables) {
        for (int first = 0; first < tables.size() - 1; first++) {
            SegmentRange range = of(tables, first, tables.size() - 1);
            long table = tables.get(first).length();
            // Longer results could not be merged again without exceeding maxLength.
            if (range.length() <= maxLength / fanOut
                    && (range.length() - table) * fanOut >= table) {
                return Optional.of(range);
            }
        }
        return Optional.empty();
    }

    /** Returns the oldest table that expiry has shrunk, together with its successor. */
    Optional<SegmentRange> nextShrunken(List<SegmentRange> tables, Set<SegmentRange> shrunken) {
        for (int first = 0; first < tables.size() - 1; first++) {
            SegmentRange range = of(tables, first, first + 1);
            if (shrunken.contains(tables.get(first)) && range.length() <= maxLength) {
                return Optional.of(range);
            }
        }
        return Optional.empty();
    }

    boolean hasMoreShort(List<SegmentRange> tables, int merges) {
        int neighbours = 0;
        for (SegmentRange table : tables) {
            neighbours = table.length() < fanOut ? neighbours + 1 : 0;
            if (neighbours > merges * fanOut) return true;
        }
        return false;
    }

    /** Returns true if more than {@code merges} consecutive long merges are due. */
    boolean hasMoreLong(List<SegmentRange> tables, int merges) {
        SegmentRange due = nextLong(tables).orElse(null);
        if (due == null || merges == 0) return due != null;
        return hasMoreLong(
                tables.stream().map(table -> due.contains(table) ? due : table).distinct().toList(),
                merges - 1);
    }

    private static SegmentRange of(List<SegmentRange> tables, int first, int last) {
        return new SegmentRange(tables.get(first).first(), tables.get(last).last());
    }
}
