package io.sierra.storage.segment;

import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A saved position within a segment file, from which crash recovery can resume its scan without
 * reading the earlier part. Besides the file offset, it holds the state of each partition's log at
 * that point. See docs/reference/index-format.md#parts-and-bookmarks for the encoding.
 *
 * @param fileOffset offset of the next frame; all earlier bytes are durable
 * @param positions the committed log end of each non-empty partition
 * @param replicas the promised terms and configurations of the replicas
 * @param unconfirmed offsets of the uncommitted frames after those positions, in log order
 */
public record RecoveryBookmark(
        long fileOffset,
        List<SegmentCheckpoint.Position> positions,
        List<ReplicaState> replicas,
        List<Long> unconfirmed) {

    /** Returns a bookmark with only an offset, which cannot be used to resume a scan. */
    public static RecoveryBookmark at(long fileOffset) {
        return new RecoveryBookmark(fileOffset, List.of(), List.of(), List.of());
    }

    public byte[] encode() {
        int length =
                Long.BYTES
                        + Integer.BYTES
                        + unconfirmed.size() * Long.BYTES
                        + SegmentCheckpoint.lengthBytes(positions.size())
                        + ReplicaState.lengthBytes(replicas);
        ByteBuffer buffer = ByteBuffer.allocate(length).order(ByteOrder.LITTLE_ENDIAN);
        buffer.putLong(fileOffset).putInt(unconfirmed.size());
        unconfirmed.forEach(buffer::putLong);
        SegmentCheckpoint.encode(buffer, positions);
        ReplicaState.encode(buffer, replicas);
        return buffer.array();
    }

    /** Decodes the output of {@link #encode}. The caller must have verified the checksum. */
    public static RecoveryBookmark decode(byte[] bytes) {
        ByteBuffer buffer = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
        long fileOffset = buffer.getLong();
        List<Long> unconfirmed = new ArrayList<>();
        for (int left = buffer.getInt(); left > 0; left--) {
            unconfirmed.add(buffer.getLong());
        }
        var positions = SegmentCheckpoint.decode(MemorySegment.ofArray(bytes), buffer.position());
        int start = buffer.position() + SegmentCheckpoint.lengthBytes(positions.size());
        var replicas = ReplicaState.decode(Arrays.copyOfRange(bytes, start, bytes.length));
        return new RecoveryBookmark(fileOffset, positions, replicas, unconfirmed);
    }
}
