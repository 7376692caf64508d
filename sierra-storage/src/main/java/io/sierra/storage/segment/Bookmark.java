package io.sierra.storage.segment;

import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A position from which recovery can resume a segment scan without reading earlier frames. It holds
 * the state that a checkpoint and its carried entries would hold if a new segment started there.
 * See docs/reference/index-format.md#parts-and-bookmarks for the encoding.
 *
 * @param fileOffset offset of the next frame; all earlier bytes are durable
 * @param positions the committed log end of each non-empty partition
 * @param replicas the promised terms and configurations of the replicas
 * @param unconfirmed offsets of the uncommitted frames after those positions, in log order
 */
public record Bookmark(
        long fileOffset,
        List<Checkpoint.Position> positions,
        List<ReplicaState> replicas,
        List<Long> unconfirmed) {

    /** Returns a bookmark with only an offset, which cannot be used to resume a scan. */
    public static Bookmark at(long fileOffset) {
        return new Bookmark(fileOffset, List.of(), List.of(), List.of());
    }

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

    /** Decodes the output of {@link #encode}. The caller must have verified the checksum. */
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
