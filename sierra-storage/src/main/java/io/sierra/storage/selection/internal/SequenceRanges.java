package io.sierra.storage.selection.internal;

import io.sierra.storage.internal.SequenceSet;
import io.sierra.storage.internal.SequenceSet.Range;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An immutable superset of some ranges of sequences. Above {@code maxRanges}, the two ranges that
 * are closest are joined, so the longest gaps remain.
 */
public record SequenceRanges(SequenceSet sequences, int maxRanges) {
    static SequenceRanges none(int maxRanges) {
        return new SequenceRanges(SequenceSet.NONE, maxRanges);
    }

    boolean isEmpty() {
        return sequences.isEmpty();
    }

    /** Adds an inclusive range. */
    SequenceRanges with(long first, long last) {
        return last < first
                ? this
                : limited(sequences.plus(SequenceSet.of(first, Math.max(last, last + 1))));
    }

    /** Removes an inclusive range, unless that range would become the shortest of too many gaps. */
    SequenceRanges without(long first, long last) {
        Range gap = gapAt(first);
        return gap != null && last < gap.end()
                ? this
                : limited(sequences.minus(SequenceSet.of(first, last + 1)));
    }

    private SequenceRanges limited(SequenceSet changed) {
        if (changed.ranges().size() <= maxRanges) {
            return new SequenceRanges(changed, maxRanges);
        }
        List<Range> all = new ArrayList<>(changed.ranges());
        int closest = 1;
        for (int i = 2; i < all.size(); i++) {
            closest = distanceBefore(all, i) < distanceBefore(all, closest) ? i : closest;
        }
        all.add(new Range(all.get(closest - 1).first(), all.get(closest).end()));
        return new SequenceRanges(new SequenceSet(all), maxRanges);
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

    /** Adds the sequences that lie in a chunk to a set of offsets in that chunk. */
    void addTo(BitSet offsets, Chunk chunk) {
        for (Range range : sequences.ranges()) {
            offsets.set(chunk.offsetOf(range.first()), chunk.offsetOf(range.end()));
        }
    }
}
