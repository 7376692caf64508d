package io.sierra.storage.erase;

import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FileWindow;
import io.sierra.storage.segment.FrameSearch;
import io.sierra.storage.segment.SegmentId;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Rests while a segment is read beside appends. A thread that verifies frames without a break keeps
 * its processor for a whole time slice, some milliseconds, and an append that needs it waits so
 * long. For one thread.
 */
public final class PacedReading {
    /** Length of a read: about half a millisecond of work. */
    private static final int CHUNK_BYTES = 128 << 10;

    /** A rest is so many times as long as the work before it. */
    private static final int REST_FACTOR = 2;

    /** Longest rest, for when the disk has stalled. */
    private static final long MAX_REST_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final BooleanSupplier isUrgent;
    private long readBytes;
    private long workingSinceNanos = System.nanoTime();

    private PacedReading(BooleanSupplier isUrgent) {
        this.isUrgent = isUrgent;
    }

    /**
     * A search in a file, which is closed with it.
     *
     * @param isUrgent whether to go on without rests; asked again and again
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
            LockSupport.parkNanos(Math.min(REST_FACTOR * workNanos, MAX_REST_NANOS));
            workingSinceNanos = System.nanoTime();
        }
    }
}
