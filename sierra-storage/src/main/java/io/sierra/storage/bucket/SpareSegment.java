package io.sierra.storage.bucket;

import io.sierra.storage.concurrent.Published;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file full of zeros, durable and allocated, that a bucket's next segment is made of.
 *
 * <p>Allocating room in the file that is being written delays the writer: its syncs wait for the
 * zeros and for the file system's journal. In a file of its own the same work costs the writer next
 * to nothing (measured on ext4 with 50 clients: 99th percentile 1.6 instead of 3.7 ms, and
 * pipelined appends 1.3 times as fast). Written in one go it would still keep the disk from the
 * writer for a second, so it grows along with the open segment, only faster.
 *
 * <p>{@link #prepare}, {@link #retry}, {@link #giveTo} and {@link #close} belong to the bucket's
 * thread. The file is worth nothing after a restart and is deleted then: nobody knows whether it
 * was finished.
 */
final class SpareSegment implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SpareSegment.class);

    /** Alignment of writes, which bypass the system's cache. */
    private static final int ALIGNMENT_BYTES = Device.MAX_BLOCK_BYTES;

    /** Bytes written at a time: a sync of a writer waits for at most so much. */
    private static final int CHUNK_BYTES = 256 << 10;

    /** Ratio of bytes written here to those in the open segment, until this file is ready. */
    private static final int LEAD = 8;

    private static final ByteBuffer ZEROS =
            ByteBuffer.allocateDirect(CHUNK_BYTES + ALIGNMENT_BYTES).alignedSlice(ALIGNMENT_BYTES);

    private enum State {
        NONE,
        PREPARING,
        READY,

        /** Failed for lack of room or by an error; not tried again for this segment. */
        FAILED,
        CLOSED
    }

    private final Device device;
    private final String path;
    private final long maxSizeBytes;
    private final Executor background;

    /** Changed only by the background while it is PREPARING, else only by the bucket's thread. */
    @Published private volatile State state = State.NONE;

    /** File that is being prepared; like {@link #filledEnd} guarded by the lock. */
    private @Nullable DeviceFile file;

    private long filledEnd;

    /** Size of the file that is wanted, or there. */
    private long sizeBytes;

    /** Bytes that had been added to the open segment when the file was first wanted. */
    private long addedBefore;

    /** Offset up to which the file should be filled by now. */
    @Published private volatile long wantedEnd;

    /** Whether the background has been asked to fill it further, and has not yet done so. */
    private final AtomicBoolean scheduled = new AtomicBoolean();

    /**
     * No file yet.
     *
     * @param segmentSizeBytes size that a segment may have
     */
    SpareSegment(Device device, int bucketId, long segmentSizeBytes, Executor background) {
        this.device = device;
        this.path = path(bucketId);
        this.maxSizeBytes = segmentSizeBytes - segmentSizeBytes % ALIGNMENT_BYTES;
        this.background = background;
    }

    /** Deletes the file that was left when the bucket was last in use. */
    static void deleteStale(Device device, int bucketId) throws IOException {
        device.delete(path(bucketId));
    }

    private static String path(int bucketId) {
        return SegmentId.bucketDirectory(bucketId) + "/spare.evts";
    }

    /**
     * Begins or continues to make the file in the background, unless an attempt has ended. To be
     * called again and again.
     *
     * @param lengthBytes that the next segment is expected to get; the file is made of whole blocks
     * @param addedBytes bytes that have been added to the open segment
     */
    void prepare(long lengthBytes, long addedBytes) {
        if (state == State.NONE) {
            long blocks = Math.ceilDiv(lengthBytes, ALIGNMENT_BYTES);
            sizeBytes = Math.min(blocks * ALIGNMENT_BYTES, maxSizeBytes);
            addedBefore = addedBytes;
            wantedEnd = 0;
            state = State.PREPARING;
        }
        if (state == State.PREPARING) {
            long end = CHUNK_BYTES + LEAD * (addedBytes - addedBefore);
            if (end >= wantedEnd + CHUNK_BYTES) {
                wantedEnd = end;
                fillInBackground();
            }
        }
    }

    private void fillInBackground() {
        if (scheduled.compareAndSet(false, true)) {
            background.execute(this::takeTurn);
        }
    }

    /** Whether {@link #giveTo} has a file to give. */
    boolean isReady() {
        return state == State.READY;
    }

    /** Lets {@link #prepare} try again: another segment has begun. */
    void retry() {
        if (state == State.FAILED) {
            state = State.NONE;
        }
    }

    /**
     * Gives the file, if it is ready, the name of a segment's data file. The new name is not yet
     * durable. Does not wait for a file that is being prepared.
     *
     * @return exclusive end of the allocated bytes in it, or 0 if there is no file
     */
    long giveTo(String dataFile) throws IOException {
        if (state != State.READY) {
            return 0;
        }
        state = State.NONE;
        device.rename(path, dataFile);
        return sizeBytes;
    }

    private synchronized void takeTurn() {
        scheduled.set(false); // first, so that later requests schedule another turn
        if (state != State.PREPARING) {
            return;
        }
        try {
            if (fillChunk()) {
                state = State.READY;
            } else if (filledEnd < wantedEnd) {
                fillInBackground(); // other tasks of this thread have their turn
            }
        } catch (IOException | RuntimeException e) {
            LOG.info(
                    "{}: preallocation failed, so segments will grow as they are written: {}",
                    path,
                    e.toString());
            discard();
            scheduled.set(false);
            state = State.FAILED;
        }
    }

    /** Fills the file a bit further; returns whether it is finished. */
    private boolean fillChunk() throws IOException {
        if (!SegmentAllocator.hasRoom(device, 2 * sizeBytes - filledEnd)) {
            // As much again is left to the open segments of the other buckets, which cannot use it.
            throw new IOException("only " + device.usableBytes() + " bytes are left on the disk");
        }
        DeviceFile target = file;
        if (target == null) {
            device.delete(path);
            target = device.createUncached(path);
            file = target;
        }
        int length = (int) Math.min(CHUNK_BYTES, sizeBytes - filledEnd);
        target.write(ZEROS.slice(0, length), filledEnd);
        filledEnd += length;
        if (filledEnd < sizeBytes) {
            return false;
        }
        target.sync();
        closeFile();
        return true;
    }

    private void closeFile() throws IOException {
        DeviceFile open = file;
        file = null;
        filledEnd = 0;
        if (open != null) {
            open.close();
        }
    }

    /** Gives the room back to the disk. */
    private void discard() {
        try {
            closeFile();
            device.delete(path);
        } catch (IOException e) {
            LOG.info(
                    "failed to delete {}; it will be deleted at the next startup: {}",
                    path,
                    e.toString());
        }
    }

    @Override
    public synchronized void close() {
        boolean hasFile = state == State.PREPARING || state == State.READY;
        state = State.CLOSED;
        if (hasFile) {
            discard();
        }
    }
}
