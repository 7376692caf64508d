package io.sierra.storage.erase;

import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FileWindow;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.segment.ValidFrameFinder;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Throttles a background scan of a segment, as for compaction or compression. Without pauses the
 * scan would keep its CPU for whole time slices of several milliseconds, which delays appends. Not
 * thread-safe.
 */
public final class SegmentReadThrottle {
    /** Bytes per read: about half a millisecond of work. */
    private static final int CHUNK_BYTES = 128 << 10;

    /** Ratio of a pause to the work that precedes it. */
    private static final int PAUSE_FACTOR = 2;

    /** Upper bound for a pause, in case the work took long because the disk stalled. */
    private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final BooleanSupplier isUrgent;
    private long readBytes;
    private long workingSinceNanos = System.nanoTime();

    private SegmentReadThrottle(BooleanSupplier isUrgent) {
        this.isUrgent = isUrgent;
    }

    /**
     * Returns a throttled search over the file. Closing the search closes the file.
     *
     * @param isUrgent polled repeatedly; while true, the scan does not pause
     */
    public static ValidFrameFinder newFrameFinder(
            SegmentId segment, DeviceFile file, BooleanSupplier isUrgent) {
        int chunkBytes = Math.max(CHUNK_BYTES, file.alignmentBytes());
        SegmentReadThrottle pace = new SegmentReadThrottle(isUrgent);
        return new ValidFrameFinder(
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
