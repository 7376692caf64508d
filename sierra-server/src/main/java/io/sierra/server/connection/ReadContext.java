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
 * Everything that one read may use while it is answered.
 *
 * @param node that reads
 * @param reader for the events that the user may see
 * @param partitionId that of {@link Read#partitionIn}
 * @param watermark of that partition
 * @param ends of all partitions, by their id, if the read {@link Read#isOfOneInstant}
 * @param hint from what the read has announced
 * @param pageBytes after which a reply of several events ends
 * @param longFromBytes length from which a value is read while it is sent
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

    /** Parts of a long read after which it leaves the thread to others. */
    private static final int PATIENCE_PARTS = 10;

    /** An empty buffer for a part of the reply. */
    public Frames newFrames() {
        return new Frames(allocator.buffer(FIRST_CAPACITY));
    }

    /**
     * Moves a long read to a thread of its own, where it begins again, and ends it there when its
     * client has gone.
     *
     * @param parts of the read so far
     */
    public static void requirePatience(int parts) throws IOException {
        if (parts <= PATIENCE_PARTS) {
            return;
        }
        if (!LongRead.hasOwnThread()) {
            throw new ElsewhereException();
        }
        LongRead.requireWanted();
    }
}
