package io.sierra.cluster.node;

import io.sierra.cluster.Node;
import io.sierra.cluster.NodeOptions;
import io.sierra.cluster.clone.CloneService;
import io.sierra.cluster.commit.LeaderConnectivity;
import io.sierra.cluster.config.CloneOptions;
import io.sierra.cluster.config.ClusterOptions;
import io.sierra.cluster.consistency.ConsistentSnapshot;
import io.sierra.cluster.consistency.ReadBarriers;
import io.sierra.cluster.health.UserListTracker;
import io.sierra.cluster.manager.NodeRuntime;
import io.sierra.cluster.membership.Handshake;
import io.sierra.cluster.membership.NodeIdentity;
import io.sierra.cluster.membership.TopologyAdmin;
import io.sierra.cluster.partition.FencingReason;
import io.sierra.cluster.remote.ControlService;
import io.sierra.cluster.remote.RemoteReadManager;
import io.sierra.cluster.replica.ReplicaAgent;
import io.sierra.cluster.replica.ReplicaStateTable;
import io.sierra.cluster.routing.ReadIndexCallback;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.NodeAvailability;
import io.sierra.cluster.status.NodeErasureStatus;
import io.sierra.cluster.status.QuorumRecoveryOutcome;
import io.sierra.cluster.status.QuorumRecoveryRequest;
import io.sierra.cluster.transport.PeerTransport;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.age.SegmentAges;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.deadline.DeadlineOptions;
import io.sierra.storage.deadline.DeadlineService;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The part of a node that accepts appends and commits them, on the local writer threads or through
 * replication in a cluster. It also answers the requests that depend on leadership, such as for a
 * partition's latest committed position. Thread-safe.
 */
public interface WritePath extends AutoCloseable {
    /**
     * The components of a cluster node that the write path shares with the read path.
     *
     * @param identity this node's current identity
     * @param remote this node's view of all partitions, based on {@code table}
     */
    record SharedComponents(
            ClusterOptions options,
            NodeIdentity identity,
            PeerTransport transport,
            ReplicaStateTable table,
            RemoteReadManager remote,
            SegmentAges ages) {}

    /**
     * Starts the writer threads of a store and, in a cluster, connects to the other nodes.
     *
     * @param shared null for a standalone node
     * @param onBatch receives a bucket id whenever new events in that bucket become readable
     */
    static WritePath start(
            NodeOptions options,
            StoreEngine store,
            Device device,
            @Nullable SharedComponents shared,
            IntConsumer onBatch,
            DeadlineOptions deadlines,
            String zone,
            CloneOptions clone)
            throws IOException {
        return shared == null
                ? new StandaloneWritePath(options, store, device, onBatch, deadlines)
                : new ClusterWritePath(
                        options,
                        store,
                        device,
                        shared,
                        onBatch,
                        deadlines,
                        zone,
                        clone,
                        NodeRuntime.ofSystem());
    }

    /** Starts to heal corrupt segments from other replicas. Does nothing on a standalone node. */
    void startHealing(Duration recheck, Consumer<String> onCorruption);

    /** Returns the service, which the caller must start; null on a standalone node. */
    @Nullable CloneService cloning();

    /** See {@link Node#deadlines}. */
    DeadlineService deadlines();

    /** See {@link Node#topology}. */
    @Nullable TopologyAdmin topology();

    /** See {@link Node#offer}. */
    @Nullable Failure offer(AppendRequest request);

    /** See {@link Node#keyRule}. */
    PartitionKeyRule keyRule();

    /** Returns the number of appends queued for a bucket's thread. */
    int queued(int bucketId);

    /** See {@link Node#readIndex}. */
    void readIndex(int partitionId, ReadIndexCallback receiver);

    /** See {@link Node#readBarriers}. */
    @Nullable ReadBarriers readBarriers();

    /** See {@link Node#awaitVisibleOnAllNodes}. */
    void awaitVisibleOnAllNodes(int partitionId, long end);

    /** Returns the service for control requests to other nodes; null on a standalone node. */
    @Nullable ControlService control();

    /** See {@link Node#onShow}. */
    void onShow(IntConsumer listener);

    /** See {@link Node#userList}. */
    @Nullable UserListTracker userList();

    /** See {@link Node#consistentSnapshot}. */
    ConsistentSnapshot consistentSnapshot() throws IOException;

    /** Like {@link #consistentSnapshot}, but the end of a partition without a leader is -1. */
    ConsistentSnapshot snapshotOfAvailable() throws IOException;

    /** See {@link Node#resize}. */
    void resize(int nodeCount) throws IOException;

    /** See {@link Node#recoverPartitions}. */
    List<QuorumRecoveryOutcome> recoverPartitions(QuorumRecoveryRequest request) throws IOException;

    /** See {@link Node#onRewind}. */
    void onRewind(QuorumRecoveryRequest.RewindReceiver receiver);

    /** See {@link Node#fence}. */
    @Nullable FencingReason fence();

    /** See {@link Node#erasures}. */
    List<NodeErasureStatus> erasures(@Nullable StreamId streamId);

    /** See {@link Node#leaderElsewhere}. */
    int leaderElsewhere(int partitionId);

    /** See {@link Node#guaranteedReplicas}. */
    int guaranteedReplicas();

    LeaderConnectivity connectivity();

    /** See {@link Node#availability}. */
    NodeAvailability availability();

    /** See {@link Node#stall}. */
    String stall();

    /** Returns the status of the cluster; null if standalone. */
    @Nullable ClusterStatus clusterStatus();

    /** Sets a listener that is called while this node needs another layout to join the cluster. */
    void onOtherLayout(Consumer<Handshake.Layout> listener);

    /** See {@link ReplicaAgent#runDueWork}. Does nothing on a standalone node. */
    void runDueWork();

    /** Transfers the leaderships of this node to other nodes, as far as possible. Blocks. */
    void transferLeadership();

    /** Completes all accepted requests, after which the store may be closed. */
    @Override
    void close();
}
