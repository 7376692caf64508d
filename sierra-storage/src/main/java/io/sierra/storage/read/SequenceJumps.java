package io.sierra.storage.read;

import io.sierra.storage.segment.LostEventRange;
import io.sierra.storage.segment.SequenceJump;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The jumps of one partition, and the arithmetic that omits them. A <i>position</i> is the next
 * sequence to read, or an exclusive end.
 *
 * @param all in ascending order
 * @param longLosses the accepted losses that may include a jump
 */
public record SequenceJumps(List<SequenceJump> all, List<SequenceJump> longLosses) {
    public static final SequenceJumps NONE = new SequenceJumps(List.of());

    public SequenceJumps {
        all = List.copyOf(all);
        longLosses = List.copyOf(longLosses);
    }

    public SequenceJumps(List<SequenceJump> all) {
        this(all, List.of());
    }

    /** Looks up the LOST frame at a sequence; see {@link EventReader#lostRange}. */
    interface Probe {
        @Nullable LostEventRange lostRangeAt(long sequence) throws IOException;
    }

    /**
     * Finds the jumps below a watermark. Probes at the interval of the shortest jump hit every
     * jump.
     */
    static SequenceJumps find(long watermark, Probe probe) throws IOException {
        List<SequenceJump> found = new ArrayList<>();
        List<SequenceJump> longLosses = new ArrayList<>();
        long sequence = SequenceJump.MIN_LENGTH - 1;
        while (sequence < watermark) {
            LostEventRange range = probe.lostRangeAt(sequence);
            if (range != null && SequenceJump.fitsIn(range.endSequence() - range.firstSequence())) {
                (range.isSequenceJump() ? found : longLosses)
                        .add(new SequenceJump(range.firstSequence(), range.endSequence()));
            }
            sequence = range == null ? sequence : range.endSequence() - 1;
            sequence += SequenceJump.MIN_LENGTH;
        }
        return new SequenceJumps(found, longLosses);
    }

    /**
     * Returns the ranges that a reported count or lag omits. A read must not use them, because it
     * would pass a loss without reporting it.
     */
    public SequenceJumps forCounts() {
        if (longLosses.isEmpty()) {
            return this;
        }
        return new SequenceJumps(
                Stream.concat(all.stream(), longLosses.stream())
                        .sorted(Comparator.comparingLong(SequenceJump::firstSequence))
                        .toList());
    }

    public boolean isEmpty() {
        return all.isEmpty();
    }

    /**
     * Returns the jump that proves that a consumer has read events which a restore has discarded,
     * or null. That is the jump around the position, or the last jump if the position is beyond the
     * end. A consumer at the start of a jump has read only restored events.
     *
     * @param end the partition's end; must be current if the position exceeds it
     */
    public @Nullable SequenceJump findDivergingJump(long position, long end) {
        if (position > end) {
            return all.isEmpty() ? null : all.getLast();
        }
        for (SequenceJump jump : all) {
            if (jump.firstSequence() < position && position < jump.endSequence()) {
                return jump;
            }
        }
        return null;
    }

    /** Returns the number of sequences before a position that are not in a jump. */
    public long countSequencesBefore(long position) {
        long count = position;
        for (SequenceJump jump : all) {
            count -= Math.clamp(position - jump.firstSequence(), 0, jump.length());
        }
        return count;
    }

    /**
     * Returns the sequence outside the jumps for which {@link #countSequencesBefore} has this
     * result.
     */
    public long nthSequence(long count) {
        long sequence = count;
        for (SequenceJump jump : all) {
            if (jump.firstSequence() <= sequence) {
                sequence += jump.length();
            }
        }
        return sequence;
    }

    /** Moves a position back over the jumps that directly precede it. */
    public long skipBackward(long position) {
        long count = countSequencesBefore(position);
        return count == 0 ? 0 : nthSequence(count - 1) + 1;
    }

    /** Moves a position forward over the jumps that directly follow it. */
    public long skipForward(long position) {
        return nthSequence(countSequencesBefore(position));
    }
}
