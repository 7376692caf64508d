package io.sierra.storage.write;

import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.write.SegmentPreallocator.Shortage;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Appends to the open segment: buffers frames, and writes and syncs them in batches. */
@OwnedBy(OwnedBy.Role.BUCKET)
public final class SegmentWriter implements AutoCloseable {
    /** Size of the batch buffer. A longer frame gets a buffer of its own. */
    private static final int BATCH_BYTES = 1 << 20;

    /**
     * Writes are padded with zeros to this unit where possible. A partial write would make the
     * kernel read the rest of the page first if the page is not cached.
     */
    private static final int PAGE_BYTES = 4_096;

    /** Batches below a page pad to this unit in reserved space, so that later syncs overwrite. */
    private static final int ZEROING_BYTES = 64 << 10;

    /** From this size on, writing a batch takes longer than updating the file's extents. */
    private static final int LARGE_BATCH_BYTES = 32 << 10;

    private static final int AVERAGED_BATCHES = 16;

    private static final ByteBuffer ZEROS = ByteBuffer.allocateDirect(ZEROING_BYTES);

    private static final Logger LOG = LoggerFactory.getLogger(SegmentWriter.class);

    private final SegmentId segment;
    private final DeviceFile file;
    private final SegmentPreallocator allocator;
    private final long capacity;

    private final ByteBuffer buffer;

    /** The buffered frames: either {@link #buffer}, or one long frame in {@link #longFrame}. */
    private ByteBuffer batch;

    /** Memory of a long frame, which is freed right after the write rather than by the GC. */
    private @Nullable Arena longFrame;

    /** The bytes before {@link #resumedAt} that may exist only in the page cache, or null. */
    private @Nullable ByteBuffer unsyncedTail;

    private final long resumedAt;
    @Published private volatile long durableEnd;
    private int averageBatchBytes;

    /** The offset from which the file's space may be reserved, but not yet written. */
    private long zeroedEnd = Long.MAX_VALUE;

    @Published private volatile long writtenEnd;

    @Published private volatile boolean waitsForRoom;

    /**
     * Appends at durable offset {@code end}; {@code buffer} is from {@link #allocateBatchBuffer}.
     */
    SegmentWriter(
            SegmentId segment,
            DeviceFile file,
            SegmentPreallocator allocator,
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

    public static ByteBuffer allocateBatchBuffer(long segmentSizeBytes) {
        return ByteBuffer.allocateDirect((int) Math.min(BATCH_BYTES, segmentSizeBytes))
                .order(ByteOrder.LITTLE_ENDIAN);
    }

    /** Sets the log's last bytes, which {@link #write} must make durable before anything else. */
    public void setTailToRewrite(@Nullable ByteBuffer tail) {
        unsyncedTail = tail;
    }

    void setZeroedEnd(long fileOffset) {
        zeroedEnd = fileOffset;
    }

    boolean writesLargeBatches() {
        return averageBatchBytes >= LARGE_BATCH_BYTES;
    }

    public SegmentId segment() {
        return segment;
    }

    /** Returns the file offset of the next frame. */
    long stagedEnd() {
        return writtenEnd + batch.position();
    }

    /** Exclusive end of the frames in the file. */
    public long writtenEndOffset() {
        return writtenEnd;
    }

    /** Exclusive end of the bytes that are known to survive a power loss. Any thread. */
    long durableEnd() {
        return durableEnd;
    }

    /** Returns true if {@code lengthBytes} more stay within the segment's maximum size. */
    boolean fits(long lengthBytes) {
        return stagedEnd() + lengthBytes <= capacity;
    }

    /** Preallocates {@code lengthBytes} more; returns false on a {@link #shortage}. */
    boolean allocate(long lengthBytes) {
        long end = stagedEnd() + lengthBytes;
        boolean beginsBatch = batch.position() == 0;
        return (!beginsBatch || allocator.isWritable(end, lengthBytes)) && allocator.allocate(end);
    }

    /** Returns true if space for election votes remains after {@code lengthBytes} more. */
    boolean leavesSpaceForVotes(long lengthBytes) {
        return allocator.leavesSpaceForVotes(stagedEnd() + lengthBytes);
    }

    /** Like {@link #allocate}, for an election vote, which may use the last free space. */
    boolean allocateForVote(long lengthBytes) {
        return allocator.allocateForVote(stagedEnd() + lengthBytes);
    }

    /** Like {@link #allocate}, from the reserve of a full disk. */
    boolean allocateInReserve(long lengthBytes, ReservedSpaceWriteKind reserve) {
        return allocator.allocateInReserve(stagedEnd() + lengthBytes, reserve);
    }

    /** Returns true if {@code lengthBytes} more can be written without growing the file. */
    boolean isAllocated(long lengthBytes) {
        return allocator.isComplete(stagedEnd() + lengthBytes);
    }

    long addedBytes() {
        return stagedEnd() - resumedAt;
    }

    /** Returns why the segment cannot grow, or null. */
    @Nullable Shortage shortage() {
        return allocator.shortage();
    }

    /** Returns true if the buffer must be written before it can take {@code lengthBytes} more. */
    boolean isBatchFull(int lengthBytes) {
        return batch.remaining() < lengthBytes || waitsForRoom;
    }

    /**
     * Returns a buffer with space for {@code lengthBytes}, whose position corresponds to {@link
     * #stagedEnd}. If {@link #isBatchFull}, the caller must {@link #write} first.
     */
    ByteBuffer reserve(int lengthBytes) {
        if (batch.remaining() < lengthBytes) {
            assert batch.position() == 0
                    : "the batch must be written before its buffer is replaced";
            beginLongFrame(lengthBytes);
        }
        return batch;
    }

    /**
     * Allocates an oversized frame's buffer, bypassing the JVM's direct buffer limit, which
     * connections may have exhausted.
     */
    @SuppressWarnings("MustBeClosedChecker") // endLongFrame closes the arena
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

    /** Returns true if the disk was too full to write the buffered frames. Any thread. */
    boolean waitsForRoom() {
        return waitsForRoom;
    }

    /**
     * Writes the buffered frames.
     *
     * @return false if the disk is full, see {@link #shortage}. The frames stay buffered, and the
     *     next call writes them to the same offset
     */
    boolean write() throws IOException {
        int length = batch.position();
        if (!rewriteTail()) {
            waitsForRoom = length > 0;
            return false;
        }
        if (length == 0) {
            return true;
        }
        long end = stagedEnd();
        assert end <= Math.max(capacity, resumedAt)
                : "staged frames exceed the segment size and end at offset " + end;
        if (waitsForRoom && !allocator.hasSpaceToOverwrite(end, length)) {
            return false;
        }
        averageBatchBytes += (Math.min(length, BATCH_BYTES) - averageBatchBytes) / AVERAGED_BATCHES;
        pad(end);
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

    /** Makes the {@link #unsyncedTail} durable. Returns false if the disk is full. */
    private boolean rewriteTail() throws IOException {
        ByteBuffer tail = unsyncedTail;
        if (tail == null) {
            return true;
        }
        try {
            file.write(tail.duplicate(), resumedAt - tail.remaining());
        } catch (IOException e) {
            allocator.noteFullDisk(resumedAt, e);
            return false;
        }
        file.sync();
        unsyncedTail = null;
        return true;
    }

    private void pad(long end) {
        long unit =
                end > zeroedEnd && averageBatchBytes < PAGE_BYTES && !waitsForRoom
                        ? ZEROING_BYTES
                        : PAGE_BYTES;
        long padding = Math.min(Math.ceilDiv(end, unit) * unit, allocator.allocatedEnd()) - end;
        if (padding > 0 && padding <= batch.remaining()) {
            batch.put(ZEROS.slice(0, (int) padding));
            zeroedEnd = Math.max(zeroedEnd, end + padding);
        }
    }

    /** Throws if the file is no longer at its path, so that a restart would not find it. */
    void checkFilesInPlace() throws IOException {
        if (!file.isStillAtPath()) {
            throw new IOException(file.name() + " was deleted, replaced or unmounted");
        }
    }

    void sync() throws IOException {
        long end = writtenEnd;
        if (durableEnd < end) {
            file.sync();
            durableEnd = end;
        }
    }

    /** Returns the batch buffer, for reuse by the next segment's writer. */
    ByteBuffer batch() {
        return buffer;
    }

    /** Closes the segment without releasing its preallocated space. */
    @Override
    public void close() throws IOException {
        close(/* releasesSpace= */ false);
    }

    /** Closes the segment, optionally truncating the file after its last frame. */
    void close(boolean releasesSpace) throws IOException {
        endLongFrame(); // frees a frame that could not be written
        try (file) {
            allocator.close();
            if (releasesSpace) {
                truncate();
            }
        }
    }

    /** Truncates preallocated space. A failure only leaves the next startup more to read. */
    private void truncate() {
        try {
            file.setSize(writtenEnd);
        } catch (IOException e) {
            LOG.info("{}: failed to release unused disk space: {}", file.name(), e.toString());
        }
    }
}
