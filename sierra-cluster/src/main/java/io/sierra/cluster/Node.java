package io.sierra.cluster;

import io.sierra.cluster.commit.CommitPublisher;
import io.sierra.cluster.consistency.ConsistentCut;
import io.sierra.cluster.membership.ProtocolVersionRange;
import io.sierra.cluster.node.Cluster;
import io.sierra.cluster.remote.NodeReader;
import io.sierra.cluster.routing.ReadIndexCallback;
import io.sierra.cluster.status.NodeAvailability;
import io.sierra.cluster.status.StoreStatus;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.erase.DeliveryMark;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.RestoreState;
import io.sierra.storage.meta.StoreLineage;
import java.io.IOException;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * One node of the event store: the interface through which the server appends and reads. The
 * operations that need other nodes are in {@link #cluster}, and monitoring is in {@link
 * #storeStatus}.
 */
public interface Node extends AutoCloseable {

    Partitioning partitioning();

    /** Returns the ids of all partitions, in an array that callers must not modify. */
    int[] partitionIds();

    /** Returns how stream ids map to partition keys; unknown until an empty node has joined. */
    PartitionKeyRule keyRule();

    /** Returns the {@link io.sierra.storage.meta.FormatFeatures} currently enabled in the store. */
    Set<String> features();

    /**
     * Submits an append to its partition. Never blocks.
     *
     * @return null if the request was accepted, in which case its sink receives the result;
     *     otherwise the rejection, and the sink is not called
     */
    @Nullable Failure offer(AppendRequest request);

    NodeReader reader();

    /** Returns the source of notifications for consumers that wait for new events. */
    CommitPublisher commits();

    /**
     * Starts a read barrier. Never blocks.
     *
     * @return completes on any thread: with null once local readers see all events of the
     *     partitions that were acknowledged on any node before this call, or else with the first
     *     failure
     */
    CompletableFuture<@Nullable Failure> readBarrier(int[] partitionIds);

    /**
     * Performs a read-index request: finds the latest committed end of a partition, and lets local
     * readers see up to that end. Never blocks.
     */
    void readIndex(int partitionId, ReadIndexCallback receiver);

    /** Blocks until local reads of a partition are up to date; returns a failure, or null. */
    @Nullable Failure awaitLatestEnd(int partitionId);

    /**
     * Returns the ends of all partitions for a backup, or throws with the reason. Blocks.
     *
     * @param skipsUnavailable whether a partition that is loading or has no leader gets the end -1,
     *     and an offline partition the end -2
     */
    ConsistentCut takeCut(boolean skipsUnavailable) throws IOException;

    /** Returns why a partition is unreadable (offline, loading, nonexistent), or null. */
    @Nullable Failure failureOf(int partitionId);

    /** Returns true if this node believes that it leads the partition. */
    boolean isLeader(int partitionId);

    /** Returns what keeps this node from giving complete answers. */
    NodeAvailability availability();

    /** Returns whether the store was restored or replaced, and what follows from that. */
    RestoreState restoreState();

    /** Returns the ids of the store and its ancestors; null until a node has joined its cluster. */
    @Nullable StoreLineage lineage();

    /** Returns true if the store was restored as a drill, and has not been promoted. */
    boolean isDrill();

    /**
     * Durably changes the {@link #restoreState}, which the other nodes then adopt. Blocks.
     *
     * @return false if the change had no effect
     */
    boolean changeRestoreState(UnaryOperator<RestoreState> change) throws IOException;

    /** Returns the node's cluster; null on a single server, whose reads are never stale. */
    @Nullable Cluster cluster();

    /** Returns true if every node has confirmed a protocol version. Never blocks. */
    default boolean isProtocolConfirmed(int protocol) {
        Cluster cluster = cluster();
        return cluster == null || cluster.isProtocolConfirmed(protocol);
    }

    /** Returns true if new trims are deliverable, because every node can deliver their events. */
    default boolean deliversTrims() {
        return isProtocolConfirmed(ProtocolVersionRange.DELIVERABLE_TRIMS);
    }

    /** Returns a new tombstone as this node must append it; see {@link #deliversTrims}. */
    default NewEvent markIfDeliverable(NewEvent tombstone) {
        return deliversTrims() ? DeliveryMark.addTo(tombstone) : tombstone;
    }

    StoreStatus storeStatus();

    /** Returns the data directory; null if the node has none. */
    @Nullable Device directory();

    /** Finishes accepted requests, makes them durable and closes the files. */
    @Override
    void close();
}
