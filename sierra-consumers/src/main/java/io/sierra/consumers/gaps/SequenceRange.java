package io.sierra.consumers.gaps;

import org.jspecify.annotations.Nullable;

/** A half-open range of the sequences of one partition. */
public record SequenceRange(long first, long end) {
    /** Returns the smallest range that includes both; null if both are null. */
    public static @Nullable SequenceRange span(
            @Nullable SequenceRange one, @Nullable SequenceRange other) {
        if (one == null || other == null) {
            return one == null ? other : one;
        }
        return new SequenceRange(Math.min(one.first, other.first), Math.max(one.end, other.end));
    }

    boolean overlaps(SequenceRange other) {
        return Math.max(first, other.first) < Math.min(end, other.end);
    }
}
