package io.sierra.storage.selection;

import io.sierra.storage.segment.SequenceSet;
import io.sierra.storage.segment.SequenceSet.Range;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An immutable set of sequences that is stored as at most {@code maxRanges} ranges, and so may
 * contain more than was added. Above that limit, the two closest ranges are joined, so the longest
 * gaps remain.
 */
public record ApproximateSequenceSet(SequenceSet sequences, int maxRanges) {
    static ApproximateSequenceSet none(int maxRanges) {
        return new ApproximateSequenceSet(SequenceSet.NONE, maxRanges);
    }

    boolean isEmpty() {
        return sequences.isEmpty();
    }

    /** Adds an inclusive range. */
    ApproximateSequenceSet with(long first, long last) {
        return last < first
                ? this
                : limited(sequences.plus(SequenceSet.of(first, Math.max(last, last + 1))));
    }

    /** Removes an inclusive range, unless that range would become the shortest of too many gaps. */
    ApproximateSequenceSet without(long first, long last) {
        Range gap = gapAt(first);
        return gap != null && last < gap.end()
                ? this
                : limited(sequences.minus(SequenceSet.of(first, last + 1)));
    }

    private ApproximateSequenceSet limited(SequenceSet changed) {
        if (changed.ranges().size() <= maxRanges) {
            return new ApproximateSequenceSet(changed, maxRanges);
        }
        List<Range> all = new ArrayList<>(changed.ranges());
        int closest = 1;
        for (int i = 2; i < all.size(); i++) {
            closest = distanceBefore(all, i) < distanceBefore(all, closest) ? i : closest;
        }
        all.add(new Range(all.get(closest - 1).first(), all.get(closest).end()));
        return new ApproximateSequenceSet(new SequenceSet(all), maxRanges);
    }

    private static long distanceBefore(List<Range> all, int index) {
        return all.get(index).first() - all.get(index - 1).end();
    }

    /** Returns the whole gap that contains a sequence, or null if a range contains the sequence. */
    @Nullable Range gapAt(long sequence) {
        long first = 0;
        for (Range range : sequences.ranges()) {
            if (sequence < range.end()) {
                return sequence < range.first() ? new Range(first, range.first()) : null;
            }
            first = range.end();
        }
        return new Range(first, Long.MAX_VALUE);
    }

    /** Like {@link #gapAt(long)}, but limited to a range around the sequence. */
    @Nullable Range gapAt(long sequence, Range within) {
        Range gap = gapAt(sequence);
        return gap == null
                ? null
                : new Range(
                        Math.max(within.first(), gap.first()), Math.min(within.end(), gap.end()));
    }

    /** Adds the sequences that lie in a chunk to a set of offsets in that chunk. */
    void addTo(BitSet offsets, SelectionIndexChunk chunk) {
        for (Range range : sequences.ranges()) {
            offsets.set(chunk.offsetOf(range.first()), chunk.offsetOf(range.end()));
        }
    }
}
