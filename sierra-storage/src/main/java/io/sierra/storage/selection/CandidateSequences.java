package io.sierra.storage.selection;

import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * The result of an index query for a half-open range of a partition: the sequences whose events may
 * match the filter, and which the read must therefore visit. Immutable.
 */
public final class CandidateSequences {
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
    public CandidateSequences(long first, long end) {
        this(first, end, /* offsets= */ null);
    }

    private CandidateSequences(long first, long end, @Nullable BitSet offsets) {
        this.first = first;
        this.end = end;
        this.offsets = offsets;
        this.isSparse =
                offsets != null && offsets.cardinality() <= (end - first) / READ_AHEAD_RATIO;
    }

    /** Selects no event of a range, which may span many chunks. */
    static CandidateSequences none(long first, long end) {
        return new CandidateSequences(first, end, new BitSet());
    }

    /** Selects exactly the given events of a chunk. */
    static CandidateSequences exactly(SelectionIndexChunk chunk, BitSet offsets) {
        return new CandidateSequences(chunk.first(), chunk.end(), offsets);
    }

    /** Selects the given events of a chunk, or all events if visiting all is faster. */
    static CandidateSequences atLeast(SelectionIndexChunk chunk, BitSet offsets) {
        return offsets.cardinality() * SCAN_RATIO > chunk.count()
                ? new CandidateSequences(chunk.first(), chunk.end())
                : exactly(chunk, offsets);
    }

    /** Returns true if a sequence is in the range, whether or not the sequence is a candidate. */
    public boolean isInRange(long sequence) {
        return first <= sequence && sequence < end;
    }

    long count() {
        return offsets == null ? end - first : offsets.cardinality();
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
        if (offsets == null || !isInRange(sequence)) {
            return sequence;
        }
        int offset = (int) Math.min(sequence - first, SelectionIndexChunk.MAX_COUNT);
        if (isBackwards) {
            return first + offsets.previousSetBit(offset);
        }
        int next = offsets.nextSetBit(offset);
        return next < 0 ? end : first + next;
    }

    /** Returns the last of the consecutive candidates that begin with a candidate. */
    public long lastConsecutiveCandidate(long candidate, boolean isBackwards) {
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
