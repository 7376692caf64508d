package io.sierra.storage.bucket;

import io.sierra.storage.bucket.SegmentAllocator.Shortage;
import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The end of the open segment: frames are gathered in a buffer, written together and synced
 * together.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
final class SegmentWriter implements AutoCloseable {
    /** Frames of one batch; a longer frame gets memory of its own. */
    private static final int BATCH_BYTES = 1 << 20;

    /**
     * Unit to which writes are padded where possible, with zeros over zeros. The rest of the last
     * page may not be in the page cache, and would be read before a write of only a part.
     */
    private static final int PAGE_BYTES = 4_096;

    private static final ByteBuffer ZEROS = ByteBuffer.allocateDirect(PAGE_BYTES);

    private static final Logger LOG = LoggerFactory.getLogger(SegmentWriter.class);

    private final SegmentId segment;
    private final DeviceFile file;
    private final SegmentAllocator allocator;
    private final long capacity;

    private final ByteBuffer buffer;

    /** Gathered frames: in {@link #buffer}, or one long frame in {@link #longFrame}. */
    private ByteBuffer batch;

    /** Memory of a long frame, freed as soon as that is written and not by the collector. */
    private @Nullable Arena longFrame;

    private final long resumedAt;
    private long durableEnd;
    @Published private volatile long writtenEnd;

    /** Whether gathered frames could not be written for lack of room. */
    @Published private volatile boolean waitsForRoom;

    /**
     * A writer that continues at {@code end}, up to which the segment is durable.
     *
     * @param buffer to use, from {@link #newBatch}
     */
    SegmentWriter(
            SegmentId segment,
            DeviceFile file,
            SegmentAllocator allocator,
            long end,
            long capacity,
            ByteBuffer buffer) {
        this.segment = segment;
        this.file = file;
        this.allocator = allocator;
        this.writtenEnd = end;
        this.durableEnd = end;
        this.resumedAt = end;
        this.capacity = capacity;
        this.buffer = buffer;
        this.batch = buffer;
    }

    /** A buffer for batches; no larger than a segment. */
    static ByteBuffer newBatch(long segmentSizeBytes) {
        return ByteBuffer.allocateDirect((int) Math.min(BATCH_BYTES, segmentSizeBytes))
                .order(ByteOrder.LITTLE_ENDIAN);
    }

    SegmentId segment() {
        return segment;
    }

    /** Offset of the next frame. */
    long stagedEnd() {
        return writtenEnd + batch.position();
    }

    /** Exclusive end of the frames in the file. */
    long writtenEnd() {
        return writtenEnd;
    }

    /** Exclusive end of the bytes that are known to survive a power loss. */
    long durableEnd() {
        return durableEnd;
    }

    /** Whether the segment has room for so many more bytes. */
    boolean fits(long lengthBytes) {
        return stagedEnd() + lengthBytes <= capacity;
    }

    /** Makes sure that so many more bytes can be written; false: see {@link #shortage}. */
    boolean allocate(long lengthBytes) {
        long end = stagedEnd() + lengthBytes;
        boolean beginsBatch = batch.position() == 0;
        return (!beginsBatch || allocator.isWritable(end, lengthBytes)) && allocator.allocate(end);
    }

    /** Whether appends that take so many more bytes leave room for votes. */
    boolean leavesRoomForVotes(long lengthBytes) {
        return allocator.leavesRoomForVotes(stagedEnd() + lengthBytes);
    }

    /** Does the same as {@link #allocate} for a vote. */
    boolean allocateForVote(long lengthBytes) {
        return allocator.allocateForVote(stagedEnd() + lengthBytes);
    }

    /** Does the same as {@link #allocate} from the reserve of a full disk. */
    boolean allocateInReserve(long lengthBytes, Reserve reserve) {
        return allocator.allocateInReserve(stagedEnd() + lengthBytes, reserve);
    }

    /** Whether so many more bytes can be written without letting the file grow. */
    boolean isAllocated(long lengthBytes) {
        return allocator.isComplete(stagedEnd() + lengthBytes);
    }

    /** Bytes that this writer has added. */
    long addedBytes() {
        return stagedEnd() - resumedAt;
    }

    /** Reason why there is no room for more, or null. */
    @Nullable Shortage shortage() {
        return allocator.shortage();
    }

    /** Whether gathered frames have to be written before so many more bytes can be gathered. */
    boolean isBatchFull(int lengthBytes) {
        return batch.remaining() < lengthBytes || waitsForRoom;
    }

    /**
     * A buffer with room for so many bytes at its position, which stands for {@link #stagedEnd}.
     * Gathered frames must have been written if {@link #isBatchFull} says so.
     */
    ByteBuffer reserve(int lengthBytes) {
        if (batch.remaining() < lengthBytes) {
            assert batch.position() == 0 : "frames would be lost";
            beginLongFrame(lengthBytes);
        }
        return batch;
    }

    /**
     * Allocates a long frame in an arena, outside the limit for direct buffers, which connections
     * may use up.
     */
    private void beginLongFrame(int lengthBytes) {
        Arena arena = Arena.ofShared();
        longFrame = arena;
        batch = arena.allocate(lengthBytes).asByteBuffer().order(ByteOrder.LITTLE_ENDIAN);
    }

    private void endLongFrame() {
        Arena arena = longFrame;
        if (arena != null) {
            longFrame = null;
            batch = buffer;
            arena.close();
        }
    }

    /** Whether gathered frames could not be written for lack of room. Any thread. */
    boolean waitsForRoom() {
        return waitsForRoom;
    }

    /**
     * Writes the gathered frames.
     *
     * @return false if there is no room, see {@link #shortage}: they stay gathered, and the next
     *     call writes the same bytes to the same place, over what this one may have left there
     */
    boolean write() throws IOException {
        int length = batch.position();
        if (length == 0) {
            return true;
        }
        long end = stagedEnd();
        assert end <= Math.max(capacity, resumedAt) : "frames beyond the segment: " + end;
        if (waitsForRoom && !allocator.hasRoomToCopy(end, length)) {
            return false;
        }
        fillPage(end);
        try {
            file.write(batch.flip(), writtenEnd);
        } catch (IOException e) {
            batch.clear().position(length);
            allocator.noteFullDisk(end, e);
            waitsForRoom = true;
            return false;
        }
        waitsForRoom = false;
        batch.clear();
        endLongFrame();
        writtenEnd = end;
        return true;
    }

    private void fillPage(long end) {
        long pageEnd = Math.ceilDiv(end, PAGE_BYTES) * (long) PAGE_BYTES;
        long padding = Math.min(pageEnd, allocator.allocatedEnd()) - end;
        if (padding > 0 && padding <= batch.remaining()) {
            batch.put(ZEROS.slice(0, (int) padding));
        }
    }

    /** Fails if the next start would not find what is written here. */
    void checkFilesInPlace() throws IOException {
        if (!file.isInPlace()) {
            throw new IOException(file.name() + " was deleted, replaced or unmounted");
        }
    }

    /** Makes everything that was written durable. */
    void sync() throws IOException {
        long end = writtenEnd;
        if (durableEnd < end) {
            file.sync();
            durableEnd = end;
        }
    }

    /** The buffer, for the writer of the next segment. */
    ByteBuffer batch() {
        return buffer;
    }

    /** Closes the segment and keeps the room after its frames. */
    @Override
    public void close() throws IOException {
        close(/* givesBackRoom= */ false);
    }

    /**
     * Closes the segment.
     *
     * @param givesBackRoom whether the file is cut where its frames end
     */
    void close(boolean givesBackRoom) throws IOException {
        endLongFrame(); // one that could not be written
        try (file) {
            allocator.close();
            if (givesBackRoom) {
                cut();
            }
        }
    }

    /**
     * Cuts unused room. All that matters is durable: a refusal only makes the next start read more.
     */
    private void cut() {
        try {
            file.setSize(writtenEnd);
        } catch (IOException e) {
            LOG.info("{}: failed to release unused disk space: {}", file.name(), e.toString());
        }
    }
}
