package io.sierra.storage.catchup;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fills a {@link SegmentEntryIndex} on the {@link ReplicaCatchUpExecutor}, and owns the index until
 * the scan is done. The scan is sequential, and also loads the segment into the page cache. It runs
 * in steps, between which the thread reads entries from other segments.
 */
final class SegmentEntryScan {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentEntryScan.class);

    private final SegmentEntryIndex segment;
    private final long end;
    private final long stepBytes;
    private final ReplicaCatchUpExecutor thread;
    private final CompletableFuture<SegmentEntryIndex> result = new CompletableFuture<>();

    SegmentEntryScan(
            SegmentEntryIndex segment, long end, long stepBytes, ReplicaCatchUpExecutor thread) {
        this.segment = segment;
        this.end = end;
        this.stepBytes = stepBytes;
        this.thread = thread;
    }

    void start() {
        thread.execute(this::step);
    }

    int segmentNumber() {
        return segment.number();
    }

    boolean isDone() {
        return result.isDone();
    }

    /** Returns the index of a scan that is done. */
    SegmentEntryIndex result() {
        return result.join();
    }

    /** Abandons the scan and closes its index, without waiting for the current step. */
    void cancel() {
        if (!result.cancel(/* mayInterruptIfRunning= */ false)) {
            segment.closeQuietly();
        }
    }

    private void step() {
        try {
            if (!result.isCancelled() && readStep()) {
                thread.execute(this::step);
                return;
            }
            result.complete(segment);
        } catch (RuntimeException | Error e) {
            result.completeExceptionally(e);
        }
        if (result.isCancelled()) {
            segment.closeQuietly();
        }
        thread.signalResult();
    }

    /** Returns true if more frames follow. */
    private boolean readStep() {
        try {
            segment.readUpTo(segment.stepEnd(Math.min(stepBytes, end - segment.readEnd())));
            return !segment.isNear(end, /* lengthBytes= */ 0);
        } catch (IOException e) {
            LOG.debug("stopped scanning segment {} after an I/O error", segment.number(), e);
            return false; // the read of an entry reports the error
        }
    }
}
