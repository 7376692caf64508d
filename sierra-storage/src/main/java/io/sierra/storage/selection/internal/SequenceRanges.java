package io.sierra.storage.selection.internal;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;

/** An immutable superset of some ranges of sequences, whose size is bounded. */
public record SequenceRanges(List<Range> ranges) {
    static final SequenceRanges NONE = new SequenceRanges(List.of());

    private static final int MAX_RANGES = 64;

    /** A half-open range. */
    public record Range(long first, long end) {}

    /** Adds an inclusive range. At the limit, joins the two ranges that are closest. */
    SequenceRanges with(long first, long last) {
        if (last < first) {
            return this;
        }
        List<Range> all = new ArrayList<>(ranges);
        all.add(new Range(first, Math.max(last, last + 1)));
        all.sort(Comparator.comparingLong(Range::first));
        if (all.size() > MAX_RANGES) {
            int closest = 1;
            for (int i = 2; i < all.size(); i++) {
                closest = distanceBefore(all, i) < distanceBefore(all, closest) ? i : closest;
            }
            Range removed = all.remove(closest);
            Range before = all.get(closest - 1);
            all.set(closest - 1, new Range(before.first, Math.max(before.end, removed.end)));
        }
        return new SequenceRanges(all);
    }

    private static long distanceBefore(List<Range> all, int index) {
        return all.get(index).first - all.get(index - 1).end;
    }

    /** Adds the sequences that lie in a chunk to a set of offsets in that chunk. */
    void addTo(BitSet offsets, Chunk chunk) {
        ranges.forEach(
                range -> offsets.set(chunk.offsetOf(range.first), chunk.offsetOf(range.end)));
    }
}
