package io.sierra.storage.write;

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
 * A preallocated, zero-filled file that becomes a bucket's next segment.
 *
 * <p>Preallocating in the open segment delays the writer, whose syncs wait for the zeros and the
 * file system journal. In a separate file the same work costs the writer almost nothing (measured
 * on ext4 with 50 clients: 99th percentile 1.6 instead of 3.7 ms, and 1.3 times the pipelined
 * throughput). Writing the file in one go would block the disk for a second, so it is filled in
 * step with the open segment, only faster.
 *
 * <p>Written zeros make small syncs faster, but double the bytes written. While the writer syncs
 * large batches, which gain little, the file's space is only reserved.
 *
 * <p>Call {@link #prepare}, {@link #retry}, {@link #release}, {@link #giveTo} and {@link #close} on
 * the bucket thread. Startup deletes the file, because it may be incomplete.
 */
public final class PreallocatedSegmentFile implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PreallocatedSegmentFile.class);

    /** Alignment of the writes, which bypass the page cache. */
    private static final int ALIGNMENT_BYTES = Device.MAX_BLOCK_BYTES;

    /** Bytes written per step. Bounds how long a writer's sync can be delayed. */
    private static final int CHUNK_BYTES = 256 << 10;

    /** The spare file is filled this many times as fast as the open segment grows. */
    private static final int FILL_RATIO = 8;

    private static final ByteBuffer ZEROS =
            ByteBuffer.allocateDirect(CHUNK_BYTES + ALIGNMENT_BYTES).alignedSlice(ALIGNMENT_BYTES);

    private enum State {
        NONE,
        PREPARING,
        READY,

        /** Released, or failed on a full disk or an error. Not retried until the next segment. */
        FAILED,
        CLOSED
    }

    private final Device device;
    private final String path;
    private final long maxSizeBytes;
    private final Executor background;

    /** Written by the background task while PREPARING, and otherwise by the bucket thread. */
    @Published private volatile State state = State.NONE;

    /** The file being prepared. Guarded by {@code this}, like {@link #filledEnd}. */
    private @Nullable DeviceFile file;

    private long filledEnd;

    /** The offset of the first space that is only reserved. */
    private long zeroedEnd;

    /** A hint for the background task, which may see an outdated value. */
    private boolean skipsZeros;

    private long sizeBytes;

    /** Bytes that had been appended to the open segment when the preparation started. */
    private long addedBefore;

    /** Offset up to which the file should be filled by now. */
    @Published private volatile long wantedEnd;

    /** True while a background step is queued. */
    private final AtomicBoolean scheduled = new AtomicBoolean();

    PreallocatedSegmentFile(
            Device device, int bucketId, long segmentSizeBytes, Executor background) {
        this.device = device;
        this.path = path(bucketId);
        this.maxSizeBytes = segmentSizeBytes - segmentSizeBytes % ALIGNMENT_BYTES;
        this.background = background;
    }

    /** Deletes a spare file that an earlier process left behind. */
    public static void deleteStale(Device device, int bucketId) throws IOException {
        device.delete(path(bucketId));
    }

    private static String path(int bucketId) {
        return SegmentId.bucketDirectory(bucketId) + "/spare.evts";
    }

    /**
     * Starts or continues filling the file in the background. Call this as the open segment grows.
     *
     * @param lengthBytes expected length of the next segment; rounded up to whole blocks
     * @param addedBytes bytes that have been appended to the open segment
     */
    void prepare(long lengthBytes, long addedBytes) {
        if (state == State.NONE) {
            long blocks = Math.ceilDiv(lengthBytes, ALIGNMENT_BYTES);
            sizeBytes = Math.min(blocks * ALIGNMENT_BYTES, maxSizeBytes);
            addedBefore = addedBytes;
            zeroedEnd = Long.MAX_VALUE;
            wantedEnd = 0;
            state = State.PREPARING;
        }
        if (state == State.PREPARING) {
            long end = CHUNK_BYTES + FILL_RATIO * (addedBytes - addedBefore);
            if (end >= wantedEnd + CHUNK_BYTES) {
                wantedEnd = end;
                fillInBackground();
            }
        }
    }

    void setSkipsZeros(boolean skips) {
        skipsZeros = skips;
    }

    /** Returns the end of the written zeros in the file of the last {@link #giveTo}. */
    long zeroedEnd() {
        return zeroedEnd;
    }

    private void fillInBackground() {
        if (scheduled.compareAndSet(false, true)) {
            background.execute(this::runStep);
        }
    }

    /** Returns true if the file is complete, so that {@link #giveTo} will use it. */
    boolean isReady() {
        return state == State.READY;
    }

    /** Deletes the file to free its space, and prepares no other until the next segment. */
    void release() {
        abandon(State.FAILED);
    }

    /** Allows another attempt after a failure. Called when a new segment starts. */
    void retry() {
        if (state == State.FAILED) {
            state = State.NONE;
        }
    }

    /**
     * Renames the spare file to a segment's data file if it is ready. The rename is not synced.
     *
     * @return the allocated length of the file, or 0 if no file is ready
     */
    long giveTo(String dataFile) throws IOException {
        if (state != State.READY) {
            return 0;
        }
        state = State.NONE;
        device.rename(path, dataFile);
        return sizeBytes;
    }

    private synchronized void runStep() {
        scheduled.set(false); // first, so that later requests schedule another step
        if (state != State.PREPARING) {
            return;
        }
        try {
            if (fillChunk()) {
                state = State.READY;
            } else if (filledEnd < wantedEnd) {
                fillInBackground(); // requeue, so that other tasks can run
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

    /** Writes one more chunk of zeros. Returns true if the file is complete. */
    private boolean fillChunk() throws IOException {
        if (!SegmentPreallocator.hasDiskSpace(device, 2 * sizeBytes - filledEnd)) {
            // Leave the same amount of space free for the open segments of other buckets.
            throw new IOException("only " + device.usableBytes() + " bytes are left on the disk");
        }
        DeviceFile target = file;
        if (target == null) {
            device.delete(path);
            target = device.createUncached(path);
            file = target;
        }
        int length = (int) Math.min(CHUNK_BYTES, sizeBytes - filledEnd);
        if (skipsZeros && target.reserve(filledEnd, length)) {
            zeroedEnd = Math.min(zeroedEnd, filledEnd);
        } else {
            target.write(ZEROS.slice(0, length), filledEnd);
        }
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
    public void close() {
        abandon(State.CLOSED);
    }

    private synchronized void abandon(State next) {
        boolean hasFile = state == State.PREPARING || state == State.READY;
        state = next;
        if (hasFile) {
            discard();
        }
    }
}
