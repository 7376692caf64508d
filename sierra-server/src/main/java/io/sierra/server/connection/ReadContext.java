package io.sierra.server.connection;

import io.netty.buffer.ByteBufAllocator;
import io.sierra.cluster.Node;
import io.sierra.server.resp.Frames;
import io.sierra.storage.read.ElsewhereException;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.LongRead;
import io.sierra.storage.read.ReadHint;
import java.io.IOException;

/**
 * The inputs of one executing read.
 *
 * @param reader returns only the events that the user may read
 * @param partitionId the result of {@link Read#partitionIn}
 * @param watermark the exclusive upper bound of the read in that partition
 * @param ends all watermarks by partition id, if {@link Read#isOfOneInstant} is true
 * @param hint the result of prefetching
 * @param pageBytes the size limit of a reply with several events
 * @param longFromBytes the size from which a value is streamed instead of copied
 */
public record ReadContext(
        Node node,
        EventReader reader,
        int partitionId,
        long watermark,
        long[] ends,
        ReadHint hint,
        int pageBytes,
        int longFromBytes,
        ByteBufAllocator allocator) {
    private static final int FIRST_CAPACITY = 512;
    private static final int PAGE_CAPACITY = 16 << 10;

    /** Number of steps after which a long read moves from a shared to a dedicated thread. */
    private static final int MAX_PARTS_ON_SHARED_THREAD = 10;

    /** Returns a temporary buffer for the events of a page, which a short page does not outgrow. */
    public Frames newPageFrames() {
        return new Frames(allocator.buffer(PAGE_CAPACITY));
    }

    public Frames newFrames() {
        return new Frames(allocator.buffer(FIRST_CAPACITY));
    }

    /**
     * Called after each step of a long read. After too many steps, restarts the read on a dedicated
     * thread, where it is cancelled if the client has disconnected.
     */
    public static void requirePatience(int parts) throws IOException {
        if (parts <= MAX_PARTS_ON_SHARED_THREAD) {
            return;
        }
        if (!LongRead.hasOwnThread()) {
            throw new ElsewhereException();
        }
        LongRead.beginNextSlice();
    }
}
