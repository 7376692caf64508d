package io.sierra.cluster.writers;

import io.sierra.cluster.ClusterOptions;
import io.sierra.cluster.ClusterStatus;
import io.sierra.cluster.ConsistentSnapshot;
import io.sierra.cluster.LatestEnd;
import io.sierra.cluster.Node;
import io.sierra.cluster.NodeErasures;
import io.sierra.cluster.NodeOptions;
import io.sierra.cluster.membership.Hello;
import io.sierra.cluster.membership.Identity;
import io.sierra.cluster.remote.RemotePartitions;
import io.sierra.cluster.replica.PartitionTable;
import io.sierra.cluster.subscription.Connectivity;
import io.sierra.cluster.transport.PeerTransport;
import io.sierra.protocol.id.KeyRule;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.EventStore;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/** Write path of a node: alone, or together with other nodes. Any thread. */
public interface Writers extends AutoCloseable {
    /**
     * Parts of a cluster's node that its readers need, too.
     *
     * @param identity current one of this node
     * @param remote all partitions as this node sees them, based on this {@code table}
     */
    record Surroundings(
            ClusterOptions options,
            Identity identity,
            PeerTransport transport,
            PartitionTable table,
            RemotePartitions remote) {}

    /**
     * Starts the threads that write to a store, and looks for other nodes if there are any.
     *
     * @param device of the store
     * @param around null if the node is alone
     * @param onBatch receives the id of a bucket when more of one of its partitions can be read
     */
    static Writers start(
            NodeOptions options,
            EventStore store,
            Device device,
            @Nullable Surroundings around,
            IntConsumer onBatch)
            throws IOException {
        return around == null
                ? new LoneWriters(options, store, onBatch)
                : new ClusterWriters(options, store, device, around, onBatch);
    }

    /** Hands an append over, see {@link Node#offer}. */
    @Nullable Failure offer(AppendRequest request);

    /** See {@link Node#keyRule}. */
    KeyRule keyRule();

    /** Appends that wait for the thread of a bucket. */
    int queued(int bucketId);

    /** See {@link Node#readIndex}. */
    void findLatestEnd(int partitionId, LatestEnd receiver);

    /** See {@link Node#awaitVisibleOnAllNodes}. */
    default void showEverywhere(int partitionId, long end) {}

    /** See {@link Node#onShow}. */
    default void onShow(IntConsumer follower) {}

    /** See {@link Node#consistentSnapshot}. */
    ConsistentSnapshot cut() throws IOException;

    /** See {@link Node#resize}. */
    void resize(int nodeCount) throws IOException;

    /** See {@link Node#erasures}. */
    List<NodeErasures> erasures(@Nullable StreamId streamId);

    /** See {@link Node#leaderElsewhere}. */
    default int leaderElsewhere(int partitionId) {
        return -1;
    }

    /** Connectivity of the node within its cluster. */
    Connectivity connectivity();

    /** See {@link Node#stall}. */
    default String stall() {
        return "";
    }

    /** Status of the cluster; null if there is none. */
    @Nullable ClusterStatus clusterStatus();

    /** Sets the listener for a layout with which this node could join others, until it has it. */
    default void onOtherLayout(Consumer<Hello.Layout> listener) {}

    /** Transfers the leaderships of this node to other nodes, as far as possible. Blocks. */
    void letOthersLead();

    /** Finishes accepted requests. The store may be closed then. */
    @Override
    void close();
}
