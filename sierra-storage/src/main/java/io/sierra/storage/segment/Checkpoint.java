package io.sierra.storage.segment;

import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * Body of the first frame of a segment: the position of each partition of the bucket that has ever
 * been written to. With it recovery needs to read no older segment.
 * docs/internals/file-format.md#segment-checkpoint has the table of its fields.
 *
 * <p>A position is the confirmed end of the partition. Entries that were unconfirmed then are
 * repeated right after the checkpoint, and the high half of the frame's transaction id is their
 * length in bytes. The segment has begun when all of them are there: until then the one before has
 * them.
 *
 * <p>The rest of the body is zero: a repair may have to make it longer than it was.
 */
public final class Checkpoint {
    private static final int POSITION_LENGTH = 44;

    private Checkpoint() {}

    /**
     * End of a partition's log.
     *
     * @param damaged whether it is out of service, and stays so in later segments
     */
    public record Position(
            int partitionId,
            int digest,
            long lastLogIndex,
            long lastTerm,
            long nextSequence,
            long watermark,
            boolean damaged) {
        /** Position before an entry, which the entry carries; its term is the latest possible. */
        public static Position before(FrameReader entry) {
            return new Position(
                    entry.partitionId(),
                    entry.chain(),
                    entry.logIndex() - 1,
                    entry.term(),
                    entry.firstSequence(),
                    /* watermark= */ entry.firstSequence(),
                    /* damaged= */ false);
        }

        /** Position of a partition without an entry, which no checkpoint names. */
        public static Position none(int partitionId) {
            return new Position(partitionId, 0, 0, 0, 0, 0, /* damaged= */ false);
        }
    }

    /** Number of sequences before these positions. */
    public static long events(Collection<Position> positions) {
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
                    .putInt(position.damaged() ? 1 : 0);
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
