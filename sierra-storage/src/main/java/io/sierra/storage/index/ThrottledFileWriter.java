package io.sierra.storage.index;

import io.sierra.storage.io.DeviceFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/**
 * Writes a file sequentially in the background, and syncs and pauses at the rate that a {@link
 * WritePace} sets, so that appends are not delayed.
 */
public final class ThrottledFileWriter {
    /** Shorter pauses are skipped, because the thread would sleep longer than requested. */
    private static final long MIN_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private final DeviceFile file;
    private final Supplier<WritePace> pace;
    private long lastPauseOffset;
    private long workingSinceNanos = System.nanoTime();

    /** Starts throttling an empty file. {@code pace} is polled, so it may change while writing. */
    public ThrottledFileWriter(DeviceFile file, Supplier<WritePace> pace) {
        this.file = file;
        this.pace = pace;
    }

    /** Writes to the file, and then keeps the pace. */
    public void write(ByteBuffer bytes, long fileOffset) throws IOException {
        long end = fileOffset + bytes.remaining();
        file.write(bytes, fileOffset);
        maybeThrottle(end);
    }

    /** Syncs and pauses if enough bytes have been written since the last pause. */
    public void maybeThrottle(long fileOffset) throws IOException {
        if (fileOffset - lastPauseOffset < WritePace.MIN_BYTES_PER_SYNC) {
            return; // choosing the pace examines all files of the bucket
        }
        WritePace current = pace.get();
        if (current.isSyncDue(fileOffset - lastPauseOffset)) {
            file.sync();
            pause(current, fileOffset);
        }
    }

    /** Pauses after the last byte, because the next file may follow immediately. */
    public void finish(long fileOffset) {
        pause(pace.get(), fileOffset);
    }

    private void pause(WritePace current, long fileOffset) {
        long workNanos = System.nanoTime() - workingSinceNanos;
        long pauseNanos = current.pauseNanos(fileOffset - lastPauseOffset, workNanos);
        if (pauseNanos >= MIN_PAUSE_NANOS) LockSupport.parkNanos(pauseNanos);
        lastPauseOffset = fileOffset;
        workingSinceNanos = System.nanoTime();
    }
}
