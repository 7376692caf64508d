package io.sierra.server.connection;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.EventId;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.read.BatchReadPrefetcher;
import io.sierra.storage.read.EventReader;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A client request that reads committed events. It runs on a reader thread, which may block on the
 * disk, and sees all earlier appends of its connection but no later ones. Its methods tell the
 * connection how to schedule it.
 */
public non-sealed interface ClientReadRequest extends Request {
    /** The partition id of a read that may access any partition. */
    int ANY_PARTITION = -1;

    /** A read that lists or counts streams. It has no watermark, so later appends must wait. */
    interface Listing extends ClientReadRequest {}

    /** Returns the id of the partition to read, or {@link #ANY_PARTITION}. */
    default int partitionId(Node node) {
        return ANY_PARTITION;
    }

    /**
     * Returns the event id if this is a lookup by id, or else null. Such a lookup has no watermark,
     * so later appends with explicit event ids must wait for it.
     */
    default @Nullable EventId eventId() {
        return null;
    }

    /**
     * Returns the distinct partitions that must be current before the read starts. A lookup names
     * only the likely ones, and calls {@link ReadContext#requireCurrent} if it needs others.
     */
    default int[] partitionsToAwait(Node node) {
        int partitionId = partitionId(node);
        return partitionId == ANY_PARTITION ? node.partitionIds() : new int[] {partitionId};
    }

    default ReadConsistency consistency() {
        return ReadConsistency.OF_CONNECTION;
    }

    /** Returns true if the read needs a snapshot of all watermarks, taken after earlier appends. */
    default boolean needsConsistentCut() {
        return false;
    }

    /** Returns true if the read needs only the watermark, so the event loop can answer it. */
    default boolean needsOnlyWatermark(Node node) {
        return false;
    }

    /**
     * Returns true if the read is of a kind that the read cache serves; see {@link #cacheReader}.
     */
    default boolean isCacheable() {
        return false;
    }

    /** Returns a reader with which the event loop may try to answer from memory, or null. */
    default @Nullable EventReader cacheReader(Node node, long watermark) {
        return null;
    }

    default boolean mayHaveLargeReply() {
        return true;
    }

    /** Registers the data to prefetch from the partition that {@link #partitionId} returned. */
    default void registerPrefetch(int partitionId, BatchReadPrefetcher ahead) {
        ahead.addPartitionScan(0, 0); // placeholder: hints are matched to reads by index
    }

    /** Reads and writes the reply. A {@link CommandRejectedException} replaces it with an error. */
    void writeReply(ReadContext context, RespWriter out) throws IOException;
}
