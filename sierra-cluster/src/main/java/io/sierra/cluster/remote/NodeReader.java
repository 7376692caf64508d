package io.sierra.cluster.remote;

import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.PartitionScan;
import io.sierra.storage.read.PartitionUnreachableException;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.WouldBlockException;
import io.sierra.storage.selection.IndexQuery;
import java.io.IOException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The reader of a node, which in a cluster may have to ask other nodes. Its methods control
 * whether, how long and in what batches it does so.
 */
public interface NodeReader extends EventReader {

    /** Returns the reader of a node whose store has all partitions. */
    static NodeReader standalone(EventReader store) {
        return new StandaloneReader(store, ScanRange.NO_START);
    }

    /** Returns true if this node has all committed events of a partition, so reads are local. */
    boolean isLocal(int partitionId);

    /**
     * Returns a local-only view of this reader. A read that would need another node throws {@link
     * WouldBlockException}: before it calls its visitor, unless the read meets corruption.
     */
    NodeReader localOnly();

    /**
     * Returns a view for callers that retry on their own. A read asks each other node at most once,
     * and throws {@link PartitionUnreachableException} if none answers.
     */
    NodeReader withoutRetries();

    /**
     * Returns a view whose scans ignore the deliverable trims at or after a consumer's start; see
     * {@link ScanRange#startMillis}. Views that derive from it keep the start.
     */
    NodeReader since(long startMillis);

    /** Returns a view for one thread and one reply, in which {@link #prefetch} takes effect. */
    NodeReader withBatching();

    /**
     * Announces scans of different partitions, so that each other node is asked only once. Replaces
     * the previous announcement.
     *
     * @param events how many events the caller will probably read, in time order, beyond the first
     *     of each scan
     * @param query the events that the scans must not skip
     */
    void prefetch(Stream<PartitionScan> scans, long events, IndexQuery query) throws IOException;

    /**
     * Moves the events that were prefetched from other nodes to a new view, whose {@link #prefetch}
     * keeps those of the partitions with the same watermark. Returns null if there are none.
     */
    @Nullable NodeReader transferPrefetchedEvents();

    /** Returns true if a batch supplies this sequence, so that reading ahead would gain nothing. */
    boolean isPrefetched(int partitionId, long sequence);
}
