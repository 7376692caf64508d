package io.sierra.storage.segment;

import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * The body of a segment's first frame: the committed log end of every non-empty partition in the
 * bucket, so that recovery need not read older segments. See
 * docs/reference/file-format.md#segment-checkpoint for the fields.
 *
 * <p>Entries that were still uncommitted are carried over right after the checkpoint, and the high
 * half of the frame's transaction id holds their length in bytes. The segment counts as started
 * only when all of them are present; until then, the previous segment holds them.
 *
 * <p>The rest of the body is zero padding, because a repair may have to enlarge the checkpoint.
 */
public final class SegmentCheckpoint {
    private static final int POSITION_LENGTH = 44;

    private SegmentCheckpoint() {}

    /** A partition's log end. A {@code corrupted} partition stays offline in later segments. */
    public record Position(
            int partitionId,
            int digest,
            long lastLogIndex,
            long lastTerm,
            long nextSequence,
            long watermark,
            boolean corrupted) {
        /** Returns a position whose entries are all committed. */
        public static Position committed(
                int partitionId, int digest, long logIndex, long term, long endSequence) {
            return new Position(
                    partitionId,
                    digest,
                    logIndex,
                    term,
                    endSequence,
                    endSequence,
                    /* corrupted= */ false);
        }

        /** Derives the position before an entry from that entry; the term is an upper bound. */
        public static Position before(FrameReader entry) {
            return Position.committed(
                    entry.partitionId(),
                    entry.chainDigest(),
                    entry.logIndex() - 1,
                    entry.term(),
                    entry.firstSequence());
        }

        /** Returns the position of an empty partition, which no checkpoint lists. */
        public static Position empty(int partitionId) {
            return new Position(partitionId, 0, 0, 0, 0, 0, /* corrupted= */ false);
        }
    }

    /** Returns the total number of sequences before the given positions. */
    public static long sequenceCount(Collection<Position> positions) {
        return positions.stream().mapToLong(Position::nextSequence).sum();
    }

    static int lengthBytes(int positions) {
        return Integer.BYTES + positions * POSITION_LENGTH;
    }

    static void encode(ByteBuffer buffer, Collection<Position> positions) {
        buffer.putInt(positions.size());
        for (Position position : positions) {
            buffer.putInt(position.partitionId())
                    .putInt(position.digest())
                    .putLong(position.lastLogIndex())
                    .putLong(position.lastTerm())
                    .putLong(position.nextSequence())
                    .putLong(position.watermark())
                    .putInt(position.corrupted() ? 1 : 0);
        }
    }

    static List<Position> decode(MemorySegment data, long bodyOffset) {
        int count = data.get(FrameReader.INT, bodyOffset);
        List<Position> positions = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            long at = bodyOffset + Integer.BYTES + (long) i * POSITION_LENGTH;
            positions.add(
                    new Position(
                            data.get(FrameReader.INT, at),
                            data.get(FrameReader.INT, at + 4),
                            data.get(FrameReader.LONG, at + 8),
                            data.get(FrameReader.LONG, at + 16),
                            data.get(FrameReader.LONG, at + 24),
                            data.get(FrameReader.LONG, at + 32),
                            data.get(FrameReader.INT, at + 40) != 0));
        }
        return positions;
    }
}
