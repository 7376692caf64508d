package io.sierra.storage.segment;

import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Place in a segment from which on it can be read without the frames before: all that a checkpoint
 * and its carried entries would tell if a new segment began there.
 * docs/internals/index-format.md#parts-and-bookmarks has the table of its fields.
 *
 * @param fileOffset of the next frame; everything before it is durable
 * @param positions confirmed ends of the partitions that have one
 * @param replicas promises and configurations
 * @param unconfirmed offsets of the frames whose entries follow these positions, in log order
 */
public record Bookmark(
        long fileOffset,
        List<Checkpoint.Position> positions,
        List<ReplicaState> replicas,
        List<Long> unconfirmed) {

    /** A place alone, from which nobody reads on. */
    public static Bookmark at(long fileOffset) {
        return new Bookmark(fileOffset, List.of(), List.of(), List.of());
    }

    /** The bookmark as it is stored. */
    public byte[] encode() {
        int length =
                Long.BYTES
                        + Integer.BYTES
                        + unconfirmed.size() * Long.BYTES
                        + Checkpoint.lengthBytes(positions.size())
                        + ReplicaState.lengthBytes(replicas);
        ByteBuffer buffer = ByteBuffer.allocate(length).order(ByteOrder.LITTLE_ENDIAN);
        buffer.putLong(fileOffset).putInt(unconfirmed.size());
        unconfirmed.forEach(buffer::putLong);
        Checkpoint.encode(buffer, positions);
        ReplicaState.encode(buffer, replicas);
        return buffer.array();
    }

    /** Reads what {@link #encode} has made; the caller has verified it. */
    public static Bookmark decode(byte[] bytes) {
        ByteBuffer buffer = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
        long fileOffset = buffer.getLong();
        List<Long> unconfirmed = new ArrayList<>();
        for (int left = buffer.getInt(); left > 0; left--) {
            unconfirmed.add(buffer.getLong());
        }
        var positions = Checkpoint.decode(MemorySegment.ofArray(bytes), buffer.position());
        int start = buffer.position() + Checkpoint.lengthBytes(positions.size());
        var replicas = ReplicaState.decode(Arrays.copyOfRange(bytes, start, bytes.length));
        return new Bookmark(fileOffset, positions, replicas, unconfirmed);
    }
}
