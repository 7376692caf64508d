package io.sierra.storage.erase;

import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FileWindow;
import io.sierra.storage.segment.FrameSearch;
import io.sierra.storage.segment.SegmentId;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Throttles a background scan of a segment. Without pauses the scan would keep its CPU for whole
 * time slices of several milliseconds, which delays appends. Not thread-safe.
 */
public final class PacedReading {
    /** Bytes per read: about half a millisecond of work. */
    private static final int CHUNK_BYTES = 128 << 10;

    /** Ratio of a pause to the work that precedes it. */
    private static final int PAUSE_FACTOR = 2;

    /** Upper bound for a pause, in case the work took long because the disk stalled. */
    private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final BooleanSupplier isUrgent;
    private long readBytes;
    private long workingSinceNanos = System.nanoTime();

    private PacedReading(BooleanSupplier isUrgent) {
        this.isUrgent = isUrgent;
    }

    /**
     * Returns a throttled search over the file. Closing the search closes the file.
     *
     * @param isUrgent polled repeatedly; while true, the scan does not pause
     */
    public static FrameSearch search(SegmentId segment, DeviceFile file, BooleanSupplier isUrgent) {
        int chunkBytes = Math.max(CHUNK_BYTES, file.blockBytes());
        PacedReading pace = new PacedReading(isUrgent);
        return new FrameSearch(
                segment, file.name(), new FileWindow(file, pace::onRead, chunkBytes));
    }

    private void onRead(long lengthBytes) {
        readBytes += lengthBytes;
        if (readBytes > CHUNK_BYTES && !isUrgent.getAsBoolean()) {
            long workNanos = System.nanoTime() - workingSinceNanos;
            LockSupport.parkNanos(Math.min(PAUSE_FACTOR * workNanos, MAX_PAUSE_NANOS));
            workingSinceNanos = System.nanoTime();
        }
    }
}
