package io.sierra.server.connection;

import io.netty.buffer.ByteBufAllocator;
import io.sierra.cluster.Node;
import io.sierra.server.resp.RespBuffer;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.PrefetchedLookup;
import io.sierra.storage.read.ReadCancellation;
import io.sierra.storage.read.WouldBlockException;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * What a client's read command needs while it executes: the event reader, the partition position up
 * to which it may read, and the size limits of its reply.
 *
 * @param reader returns only the events that the user may read
 * @param partitionId the result of {@link ClientReadRequest#partitionId}
 * @param watermark the exclusive upper bound of the read in that partition
 * @param ends all watermarks by partition id, if {@link ClientReadRequest#needsConsistentCut} is
 *     true
 * @param currentPartitions the partitions that have passed a read barrier; null if the read needs
 *     none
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
        int @Nullable [] currentPartitions,
        PrefetchedLookup hint,
        int pageBytes,
        int longFromBytes,
        ByteBufAllocator allocator) {
    private static final int FIRST_CAPACITY = 512;
    private static final int PAGE_CAPACITY = 16 << 10;

    /** Number of steps after which a long read moves from a shared to a dedicated thread. */
    private static final int MAX_PARTS_ON_SHARED_THREAD = 10;

    /** Returns true if the result of the read may depend on a partition. */
    public boolean isCurrent(int id) {
        if (currentPartitions == null || areAllCurrent()) {
            return true;
        }
        for (int current : currentPartitions) {
            if (current == id) {
                return true;
            }
        }
        return false;
    }

    /** Returns true if the result of the read may depend on any partition. */
    public boolean areAllCurrent() {
        return currentPartitions == null
                || currentPartitions.length == node.partitioning().partitionCount();
    }

    /** Discards the output and repeats the read after a barrier, unless {@link #isCurrent}. */
    public void requireCurrent(int id) throws IOException {
        if (!isCurrent(id)) {
            throw new ReadBarrierNeededException(new int[] {id});
        }
    }

    /** Like {@link #requireCurrent}, for all partitions. Call before reporting a missing key. */
    public void requireAllCurrent() throws IOException {
        if (!areAllCurrent()) {
            throw new ReadBarrierNeededException(node.partitionIds());
        }
    }

    /** Returns a temporary buffer for the events of a page, which a short page does not outgrow. */
    public RespBuffer newPageBuffer() {
        return new RespBuffer(allocator.buffer(PAGE_CAPACITY));
    }

    public RespBuffer newBuffer() {
        return new RespBuffer(allocator.buffer(FIRST_CAPACITY));
    }

    /**
     * Called after each step of a long read. After too many steps, restarts the read on a dedicated
     * thread, where it is cancelled if the client has disconnected.
     */
    public static void checkLongRunningRead(int parts) throws IOException {
        if (parts <= MAX_PARTS_ON_SHARED_THREAD) {
            return;
        }
        if (!ReadCancellation.isOnDedicatedThread()) {
            throw new WouldBlockException();
        }
        ReadCancellation.yieldToOtherReads();
    }
}
