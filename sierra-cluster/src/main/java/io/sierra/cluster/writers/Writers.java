package io.sierra.cluster.writers;

import io.sierra.cluster.ClusterOptions;
import io.sierra.cluster.ClusterStatus;
import io.sierra.cluster.ConsistentSnapshot;
import io.sierra.cluster.LatestEnd;
import io.sierra.cluster.Node;
import io.sierra.cluster.NodeErasures;
import io.sierra.cluster.NodeOptions;
import io.sierra.cluster.internal.Availability;
import io.sierra.cluster.internal.CloneOptions;
import io.sierra.cluster.internal.RecoveryOutcome;
import io.sierra.cluster.internal.RecoveryRequest;
import io.sierra.cluster.membership.Hello;
import io.sierra.cluster.membership.Identity;
import io.sierra.cluster.membership.internal.TopologyAdmin;
import io.sierra.cluster.partition.internal.Fence;
import io.sierra.cluster.remote.RemotePartitions;
import io.sierra.cluster.replica.PartitionTable;
import io.sierra.cluster.replica.ReplicaAgent;
import io.sierra.cluster.subscription.Connectivity;
import io.sierra.cluster.transport.PeerTransport;
import io.sierra.cluster.writers.internal.clone.CloneService;
import io.sierra.cluster.writers.internal.membership.NodeRuntime;
import io.sierra.protocol.id.KeyRule;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.internal.Internal;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.EventStore;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.deadline.internal.DeadlineOptions;
import io.sierra.storage.deadline.internal.DeadlineService;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/** The write path of a standalone or cluster node. Thread-safe. */
public interface Writers extends AutoCloseable {
    /**
     * The components of a cluster node that the write path shares with the read path.
     *
     * @param identity this node's current identity
     * @param remote this node's view of all partitions, based on {@code table}
     */
    record Surroundings(
            ClusterOptions options,
            Identity identity,
            PeerTransport transport,
            PartitionTable table,
            RemotePartitions remote) {}

    /**
     * Starts the writer threads of a store and, in a cluster, connects to the other nodes.
     *
     * @param context null for a standalone node
     * @param onBatch receives a bucket id whenever new events in that bucket become readable
     */
    static Writers start(
            NodeOptions options,
            EventStore store,
            Device device,
            @Nullable Surroundings context,
            IntConsumer onBatch)
            throws IOException {
        return start(
                options,
                store,
                device,
                context,
                onBatch,
                DeadlineOptions.DEFAULT,
                /* zone= */ "",
                CloneOptions.OFF);
    }

    /** Starts the writer threads with options for deadlines, a zone and cloning. */
    @Internal
    static Writers start(
            NodeOptions options,
            EventStore store,
            Device device,
            @Nullable Surroundings context,
            IntConsumer onBatch,
            DeadlineOptions deadlines,
            String zone,
            CloneOptions clone)
            throws IOException {
        return context == null
                ? new StandaloneWritePath(options, store, device, onBatch, deadlines)
                : new ClusterWritePath(
                        options,
                        store,
                        device,
                        context,
                        onBatch,
                        deadlines,
                        zone,
                        clone,
                        NodeRuntime.ofSystem());
    }

    /** Starts to heal corrupt segments from other replicas. Does nothing on a standalone node. */
    @Internal
    default void startHealing(Duration recheck, Consumer<String> onCorruption) {}

    /** Returns the service, which the caller must start; null on a standalone node. */
    @Internal
    default @Nullable CloneService cloning() {
        return null;
    }

    /** See {@link Node#deadlines}. */
    @Internal
    default @Nullable DeadlineService deadlines() {
        return null;
    }

    /** See {@link Node#topology}. Not public API. */
    default @Nullable TopologyAdmin topology() {
        return null;
    }

    /** Asks all nodes to agree on a store feature. Returns why they have not yet, or null. */
    @Internal
    default @Nullable Failure requestFeature(String feature) {
        return null;
    }

    /** See {@link Node#offer}. */
    @Nullable Failure offer(AppendRequest request);

    /** See {@link Node#keyRule}. */
    KeyRule keyRule();

    /** Returns the number of appends queued for a bucket's thread. */
    int queued(int bucketId);

    /** See {@link Node#readIndex}. */
    void findLatestEnd(int partitionId, LatestEnd receiver);

    /** See {@link Node#awaitVisibleOnAllNodes}. */
    default void showEverywhere(int partitionId, long end) {}

    /** See {@link Node#onShow}. */
    default void onShow(IntConsumer listener) {}

    /** See {@link Node#consistentSnapshot}. */
    ConsistentSnapshot cut() throws IOException;

    /** Like {@link #cut}, but the end of a partition without a leader is -1. */
    @Internal
    default ConsistentSnapshot cutOfAvailable() throws IOException {
        return cut();
    }

    /** See {@link Node#resize}. */
    void resize(int nodeCount) throws IOException;

    /** See {@link Node#recoverPartitions}. */
    default List<RecoveryOutcome> recoverPartitions(RecoveryRequest request) throws IOException {
        throw new IllegalArgumentException("this node is not part of a cluster");
    }

    /** See {@link Node#onRewind}. */
    @Internal
    default void onRewind(RecoveryRequest.RewindReceiver receiver) {}

    /** See {@link Node#fence}. */
    default @Nullable Fence fence() {
        return null;
    }

    /** See {@link Node#erasures}. */
    List<NodeErasures> erasures(@Nullable StreamId streamId);

    /** See {@link Node#leaderElsewhere}. */
    default int leaderElsewhere(int partitionId) {
        return -1;
    }

    /** See {@link Node#guaranteedReplicas}. */
    default int guaranteedReplicas() {
        return 1;
    }

    Connectivity connectivity();

    /** See {@link Node#availability}. */
    @Internal
    default Availability availability() {
        return Availability.STANDALONE;
    }

    /** See {@link Node#stall}. */
    default String stall() {
        return "";
    }

    /** Returns the status of the cluster; null if standalone. */
    @Nullable ClusterStatus clusterStatus();

    /** Sets a listener that is called while this node needs another layout to join the cluster. */
    default void onOtherLayout(Consumer<Hello.Layout> listener) {}

    /** See {@link ReplicaAgent#runDueWork}. Does nothing on a standalone node. */
    @Internal
    default void runDueWork() {}

    /** Transfers the leaderships of this node to other nodes, as far as possible. Blocks. */
    void letOthersLead();

    /** Completes all accepted requests, after which the store may be closed. */
    @Override
    void close();
}
