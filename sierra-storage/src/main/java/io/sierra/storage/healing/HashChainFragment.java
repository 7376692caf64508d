package io.sierra.storage.healing;

import io.sierra.storage.catchup.LogEntryOffsetIndex;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import java.util.List;

/**
 * A stretch of intact log entries of one partition in a corrupt segment, with no corruption between
 * them. Each entry holds the hash of the one before it, so they form an unbroken piece of the log's
 * hash chain.
 */
final class HashChainFragment {
    private final LogEntryOffsetIndex offsets = new LogEntryOffsetIndex();
    private final Position start;
    private final long firstOffset;
    private Position end;

    HashChainFragment(FrameReader first) {
        start = Position.before(first);
        firstOffset = first.fileOffset();
        end = start;
        add(first);
    }

    static Position positionAfter(FrameReader entry) {
        return Position.committed(
                entry.partitionId(),
                entry.digest(),
                entry.lastLogIndex(),
                entry.term(),
                entry.endSequence());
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
                .orElse(Position.empty(partitionId));
    }

    boolean isContinuedBy(FrameReader entry) {
        return isSame(end, Position.before(entry));
    }

    void add(FrameReader entry) {
        offsets.put(entry.logIndex(), entry.lastLogIndex(), entry.fileOffset());
        end = positionAfter(entry);
    }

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
        return offsets.contains(logIndex);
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
