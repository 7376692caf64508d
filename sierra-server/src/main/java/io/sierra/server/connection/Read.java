package io.sierra.server.connection;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.EventId;
import io.sierra.server.access.HiddenStreams;
import io.sierra.server.access.User;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.read.ReadAhead;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A look at confirmed events, for which a reader thread may wait for the disk. It sees all earlier
 * appends of its connection and no later ones. Once it is parsed, it says for itself what it needs.
 */
public non-sealed interface Read extends Request {
    /** Partition of a read that may have to look into all of them. */
    int ANY_PARTITION = -1;

    /**
     * A read that may list or count streams. No watermark bounds those, so later appends of the
     * connection wait for it.
     */
    interface Listing extends Read {}

    /** Id of the partition that it looks at, or {@link #ANY_PARTITION}. */
    default int partitionIn(Node node) {
        return ANY_PARTITION;
    }

    /** This read for a user who may not see every stream. */
    default Read seenBy(User user, HiddenStreams hidden) {
        return this;
    }

    /**
     * Id of the event that it looks for. Such a read has no watermark, so no later append of an
     * event with a given id may overtake it. Null for all others.
     */
    default @Nullable EventId eventId() {
        return null;
    }

    /**
     * Whether it tells how far a stream or a partition is: another node may have confirmed more,
     * and the client may know.
     */
    default boolean isAboutLatest() {
        return false;
    }

    /**
     * Whether it needs the ends of all partitions at the moment of the request. It waits for all
     * earlier appends then.
     */
    default boolean isOfOneInstant() {
        return false;
    }

    /** Whether the event loop can answer it, since the watermark is all that it needs. */
    default boolean needsNoReader() {
        return false;
    }

    /** Whether its reply can be long. */
    default boolean isPage() {
        return true;
    }

    /**
     * Announces what it will read.
     *
     * @param partitionId that of {@link #partitionIn}
     */
    default void announce(int partitionId, ReadAhead ahead) {
        ahead.scanPartition(0, 0); // to keep its place in the order
    }

    /**
     * Reads, and writes the reply.
     *
     * @throws RefusedException with an error reply in place of what was written
     */
    void answer(ReadContext context, RespWriter out) throws IOException;
}
