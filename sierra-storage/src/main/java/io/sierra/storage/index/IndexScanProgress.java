package io.sierra.storage.index;

import java.util.function.LongConsumer;

/**
 * Reports the progress of a scan over sorted index entries. The keys are uniformly distributed
 * hashes, so the current key shows how far the scan has come.
 */
public final class IndexScanProgress {
    /** Progress is reported in steps of at least this many bytes. */
    private static final long STEP_BYTES = 1 << 16;

    private final long lengthBytes;
    private final LongConsumer readBytes;
    private long reportedBytes;

    /** Starts a scan of {@code lengthBytes}; {@code readBytes} receives each increment. */
    public IndexScanProgress(long lengthBytes, LongConsumer readBytes) {
        this.lengthBytes = lengthBytes;
        this.readBytes = readBytes;
    }

    /** Records that the scan has reached the given unsigned key. */
    public void moveTo(long keyHigh) {
        long reached = Math.unsignedMultiplyHigh(keyHigh, lengthBytes);
        if (reached - reportedBytes >= STEP_BYTES) report(reached);
    }

    public void finish() {
        report(lengthBytes);
    }

    private void report(long reached) {
        readBytes.accept(reached - reportedBytes);
        reportedBytes = reached;
    }
}
