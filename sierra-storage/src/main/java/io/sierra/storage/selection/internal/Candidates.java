package io.sierra.storage.selection.internal;

import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/** The sequences that a read must visit within a half-open range. Immutable. */
public final class Candidates {
    /** With more than one candidate in this many events, visiting all events is faster. */
    static final int SCAN_RATIO = 3;

    /** With more than one candidate in this many events, reading ahead in the file is faster. */
    private static final int READ_AHEAD_RATIO = 32;

    private final long first;
    private final long end;

    /** The distances of the candidates from {@link #first}; null if all events are candidates. */
    private final @Nullable BitSet offsets;

    private final boolean isSparse;

    /** Selects all events of a range. */
    public Candidates(long first, long end) {
        this.first = first;
        this.end = end;
        this.offsets = null;
        this.isSparse = false;
    }

    Candidates(Chunk chunk, BitSet offsets) {
        int count = offsets.cardinality();
        this.first = chunk.first();
        this.end = chunk.end();
        this.offsets = count * SCAN_RATIO > chunk.count() ? null : offsets;
        this.isSparse = count * READ_AHEAD_RATIO <= chunk.count();
    }

    /** Returns true if a sequence is in the range, whether or not the sequence is a candidate. */
    public boolean spans(long sequence) {
        return first <= sequence && sequence < end;
    }

    /** Returns true if the frames of the candidates are best read one by one. */
    public boolean isSparse() {
        return isSparse;
    }

    /**
     * Returns the nearest candidate from a sequence on, or else the first sequence beyond the
     * range.
     */
    public long nextCandidate(long sequence, boolean isBackwards) {
        if (offsets == null || !spans(sequence)) {
            return sequence;
        }
        int offset = (int) (sequence - first);
        if (isBackwards) {
            return first + offsets.previousSetBit(offset);
        }
        int next = offsets.nextSetBit(offset);
        return next < 0 ? end : first + next;
    }

    /** Returns the last of the consecutive candidates that begin with a candidate. */
    public long lastOfRun(long candidate, boolean isBackwards) {
        if (offsets == null) {
            return isBackwards ? first : end - 1;
        }
        int offset = (int) (candidate - first);
        return first
                + (isBackwards
                        ? offsets.previousClearBit(offset) + 1
                        : offsets.nextClearBit(offset) - 1);
    }
}
