package io.sierra.storage.healing.internal;

import io.sierra.storage.bucket.EntryOffsetIndex;
import io.sierra.storage.segment.Checkpoint.Position;
import io.sierra.storage.segment.FrameReader;
import java.util.List;

/**
 * Entries of one partition that continue each other's hash chain, with no corruption between them.
 */
final class ChainFragment {
    private final EntryOffsetIndex offsets = new EntryOffsetIndex();
    private final Position start;
    private final long firstOffset;
    private Position end;

    ChainFragment(FrameReader first) {
        start = Position.before(first);
        firstOffset = first.fileOffset();
        end = start;
        add(first);
    }

    static Position positionAfter(FrameReader entry) {
        return new Position(
                entry.partitionId(),
                entry.digest(),
                entry.lastLogIndex(),
                entry.term(),
                entry.endSequence(),
                /* watermark= */ entry.endSequence(),
                /* damaged= */ false);
    }

    /**
     * Returns true if two positions are the same point of a log. The terms are not compared: an
     * entry does not record the term of its predecessor, so the position before an entry has only
     * an upper bound for that term.
     */
    static boolean isSame(Position one, Position other) {
        return one.lastLogIndex() == other.lastLogIndex()
                && one.digest() == other.digest()
                && one.nextSequence() == other.nextSequence();
    }

    static Position positionIn(List<Position> checkpoint, int partitionId) {
        return checkpoint.stream()
                .filter(position -> position.partitionId() == partitionId)
                .findFirst()
                .orElse(Position.none(partitionId));
    }

    boolean isContinuedBy(FrameReader entry) {
        return isSame(end, Position.before(entry));
    }

    void add(FrameReader entry) {
        offsets.put(entry.logIndex(), entry.lastLogIndex(), entry.fileOffset());
        end = positionAfter(entry);
    }

    /** Returns the position before the first entry. */
    Position start() {
        return start;
    }

    Position end() {
        return end;
    }

    long firstOffset() {
        return firstOffset;
    }

    boolean has(long logIndex) {
        return offsets.has(logIndex);
    }

    long offsetOf(long logIndex) {
        return offsets.fileOffset(logIndex);
    }

    /** Returns the offsets of the entries that follow an index. */
    long[] offsetsAfter(long logIndex) {
        return has(logIndex + 1)
                ? offsets.fileOffsets(logIndex + 1, end.lastLogIndex(), Integer.MAX_VALUE)
                : new long[0];
    }
}
