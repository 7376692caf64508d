package io.sierra.storage.segment;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * An immutable set of partition sequences.
 *
 * @param ranges ascending, and neither empty, adjacent nor overlapping
 */
public record SequenceSet(List<Range> ranges) {
    public static final SequenceSet NONE = new SequenceSet(List.of());

    /** The sequences from {@code first} to the exclusive {@code end}. */
    public record Range(long first, long end) {}

    /** Accepts any ranges, in any order. */
    public SequenceSet {
        List<Range> merged = new ArrayList<>();
        for (Range next : ranges.stream().sorted(Comparator.comparingLong(Range::first)).toList()) {
            if (!merged.isEmpty() && next.first <= merged.getLast().end) {
                Range last = merged.removeLast();
                merged.add(new Range(last.first, Math.max(last.end, next.end)));
            } else if (next.first < next.end) {
                merged.add(next);
            }
        }
        ranges = List.copyOf(merged);
    }

    public static SequenceSet of(long first, long end) {
        return new SequenceSet(List.of(new Range(first, end)));
    }

    public boolean isEmpty() {
        return ranges.isEmpty();
    }

    public SequenceSet plus(SequenceSet other) {
        return new SequenceSet(Stream.concat(ranges.stream(), other.ranges.stream()).toList());
    }

    public SequenceSet minus(SequenceSet other) {
        List<Range> rest = new ArrayList<>();
        for (Range range : ranges) {
            long first = range.first;
            for (Range removed : other.ranges) {
                if (first < removed.end && removed.first < range.end) {
                    rest.add(new Range(first, removed.first));
                    first = removed.end;
                }
            }
            rest.add(new Range(first, range.end));
        }
        return new SequenceSet(rest);
    }
}
