package io.sierra.cluster.remote;

import io.sierra.cluster.routing.MessageWriter;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ScanSkipPolicy;
import java.util.concurrent.Semaphore;

/**
 * Writes the events of one response as an {@link EventPage}. Close it once the response is sent.
 */
final class EventPageWriter implements EventVisitor, AutoCloseable {
    private final MessageWriter out;
    private final long allowedBytes;

    private final Semaphore largeResponses;
    private boolean hasPermit;
    private int rejectedBytes;

    /**
     * Creates a writer.
     *
     * @param allowedBytes the longest response for which the requesting node has memory
     * @param largeResponses limits the large responses that this node builds at a time
     */
    EventPageWriter(MessageWriter out, long allowedBytes, Semaphore largeResponses) {

        this.out = out;
        this.allowedBytes = allowedBytes;
        this.largeResponses = largeResponses;
    }

    @Override
    public boolean onEvent(EventView event) {
        int restBytes = EventPage.lengthOf(event) + ReadResponse.TRAILER_BYTES;
        int responseBytes = out.lengthBytes() + restBytes;
        if (responseBytes > allowedBytes) {
            rejectedBytes = responseBytes;
            return false;
        }
        if (responseBytes > ReadResponse.SMALL_BYTES) {
            largeResponses.acquireUninterruptibly();
            hasPermit = true;
            var _ =
                    out.ensureCapacity(
                            restBytes); // the final size, so that the response is never copied
        }
        EventPage.write(event, out);
        return out.lengthBytes() < RemoteReadService.PAGE_BYTES;
    }

    /** See {@link ScanSkipPolicy.Listener}. */
    boolean onSkipped(long first, long end) {
        EventPage.writeSkipped(first, end, out);
        return true;
    }

    /** Returns the length of the response if it is not allowed, and else 0. */
    int rejectedBytes() {
        return rejectedBytes;
    }

    @Override
    public void close() {
        if (hasPermit) {
            hasPermit = false;
            largeResponses.release();
        }
    }
}
