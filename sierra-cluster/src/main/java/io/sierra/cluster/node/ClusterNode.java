package io.sierra.cluster.node;

import io.sierra.cluster.NodeOptions;
import io.sierra.cluster.clone.CloneService;
import io.sierra.cluster.commit.CommitPublisher;
import io.sierra.cluster.commit.LeaderConnectivity;
import io.sierra.cluster.config.CloneOptions;
import io.sierra.cluster.consistency.ConsistentCut;
import io.sierra.cluster.consistency.CutCoordinator;
import io.sierra.cluster.consistency.ReadBarriers;
import io.sierra.cluster.health.UserListTracker;
import io.sierra.cluster.manager.MembershipView;
import io.sierra.cluster.manager.NodeRuntime;
import io.sierra.cluster.membership.Handshake;
import io.sierra.cluster.membership.ReplicaPlacement;
import io.sierra.cluster.membership.Topology;
import io.sierra.cluster.membership.TopologyAdmin;
import io.sierra.cluster.remote.ControlService;
import io.sierra.cluster.remote.ControlService.GroupResponder;
import io.sierra.cluster.remote.OfflineReplicaReadRoutes.Route;
import io.sierra.cluster.remote.PartitionMetadataCache;
import io.sierra.cluster.replica.ReplicaAgent;
import io.sierra.cluster.replica.ReplicaStateTable;
import io.sierra.cluster.replica.ReplicaStateView;
import io.sierra.cluster.routing.AppendMemory;
import io.sierra.cluster.routing.ReadIndexCallback;
import io.sierra.cluster.status.CloneProgress;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.NodeAvailability;
import io.sierra.cluster.status.NodeErasureStatus;
import io.sierra.cluster.status.QuorumRecoveryOutcome;
import io.sierra.cluster.status.QuorumRecoveryRequest;
import io.sierra.cluster.status.StoreStatus;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.deadline.DeadlineOptions;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.StoreLineage;
import io.sierra.storage.meta.StoreMetadata;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A node's part in its cluster. It passes each local request to the responsible one of the {@link
 * ClusterComponents}. Thread-safe.
 */
public final class ClusterNode implements Cluster {
    private final int nodeIndex;
    private final StoreEngine store;
    private final int partitionCount;
    private final long segmentSizeBytes;
    private final ClusterComponents components;
    private final PartitionMetadataCache known;
    private final WritePath writePath;

    /**
     * Starts the components and connects to the other nodes.
     *
     * @param onBatch receives a bucket id whenever new events in that bucket become readable
     */
    public ClusterNode(
            NodeOptions node,
            StoreEngine store,
            Device device,
            SharedComponents shared,
            IntConsumer onBatch,
            DeadlineOptions deadlines,
            String zone,
            CloneOptions clone,
            NodeRuntime runtime)
            throws IOException {
        this.nodeIndex = shared.options().nodeIndex();
        this.store = store;
        this.partitionCount = store.partitioning().partitionCount();
        this.segmentSizeBytes = node.store().segmentSizeBytes();
        this.components =
                new ClusterComponents(
                        node, store, device, shared, onBatch, deadlines, zone, clone, runtime);
        this.known = components.known;
        this.writePath = new ClusterWritePath(store, components);
        components.joinCluster(new PeerMessageDispatcher(components, runtime.nanoClock()));
    }

    /** Returns the write path. Closing it leaves the cluster. */
    public WritePath writePath() {
        return writePath;
    }

    // ---- Membership and leaders

    @Override
    public int nodeIndex() {
        return nodeIndex;
    }

    @Override
    public ClusterStatus status() {
        MembershipView nodes = components.manager.membershipView();
        List<ClusterStatus.Partition> partitions = new ArrayList<>();
        for (int id = 0; id < partitionCount; id++) {
            ReplicaStateView view = known.replicaStateOf(id);
            ReplicaPlacement placement = nodes.placement();
            List<Integer> wantedNodes = placement == null ? List.of() : placement.replicasOf(id);
            boolean isForHere = wantedNodes.contains(nodeIndex);
            partitions.add(
                    new ClusterStatus.Partition(
                            id,
                            components.quorums.leaderOf(id, nodes.running()),
                            view.term(),
                            view.committedIndex(),
                            isForHere || known.isLocalVoter(id) ? view.lastIndex() : -1,
                            known.voterNodesOf(view),
                            wantedNodes,
                            view.leaderChanges()));
        }
        return new ClusterStatus(
                nodeIndex,
                nodes.nodeCount(),
                nodes.replicationFactor(),
                nodes.missing(),
                nodes.members(),
                partitions,
                components.manager.conflicts());
    }

    public NodeAvailability availability() {
        return components.availability;
    }

    public LeaderConnectivity leaderConnectivity() {
        return components.monitors.connectivity();
    }

    /** Returns null if the node has not joined a cluster. */
    public @Nullable StoreLineage lineage() {
        return components.manager.lineage();
    }

    public boolean isDrill() {
        return components.manager.isDrill();
    }

    /** Returns true until a node with an empty store has founded or joined a cluster. */
    public boolean isAwaitingFirstJoin() {
        return components.manager.isEmptyAndUnjoined();
    }

    @Override
    public boolean isProtocolConfirmed(int protocol) {
        return components.manager.isProtocolConfirmed(protocol);
    }

    @Override
    public TopologyAdmin topology() {
        return components.manager.admin();
    }

    @Override
    public void resize(int nodeCount) throws IOException {
        Topology.checkNodeCount(nodeCount);
        components.manager.resize(nodeCount);
    }

    /** Sets a listener that is called while this node needs another layout to join the cluster. */
    public void onLayoutMismatch(Consumer<Handshake.Layout> listener) {
        components.manager.setLayoutMismatchListener(listener);
    }

    /** Returns the node index of a partition's leader; -1 if unknown. */
    public int leaderOf(int partitionId) {
        return known.leaderOf(partitionId);
    }

    @Override
    public int remoteLeaderOf(int partitionId) {
        int leader = leaderOf(partitionId);
        return leader == nodeIndex ? ReplicaStateTable.NOBODY : leader;
    }

    @Override
    public int guaranteedReplicaCount() {
        MembershipView nodes = components.manager.membershipView();
        int replicas = Integer.MAX_VALUE;
        for (int id = 0; id < partitionCount; id++) {
            replicas = Math.min(replicas, nodes.guaranteedReplicas(known.replicaStateOf(id)));
        }
        return replicas;
    }

    /**
     * Transfers this node's leaderships to other nodes where possible. The node keeps serving, and
     * clients that are disconnected afterwards find a leader immediately. Blocks.
     */
    public void transferLeadership() {
        try {
            for (CountDownLatch handedOver :
                    components.replicas.agents().stream()
                            .map(ReplicaAgent::transferLeadership)
                            .toList()) {
                handedOver.await();
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void setAppendMemory(AppendMemory memory) {
        components.router.setAppendMemory(memory);
    }

    @Override
    public UserListTracker userListTracker() {
        return components.monitors.userList();
    }

    // ---- Reads

    /** Returns why this node can read a partition neither locally nor remotely, or null. */
    public @Nullable Failure failureOf(int partitionId) {
        if (components.manager.membershipView().fence() != null) {
            return new Failure.PartitionUnreachable(partitionId);
        }
        // Read before the route, because the replica may go offline meanwhile.
        Failure failure = store.failureOf(partitionId);
        return switch (known.readRouteOf(partitionId)) {
            case FORWARDED -> null;
            case PENDING -> new Failure.PartitionUnreachable(partitionId);
            case FAILED -> failure;
            case ONLINE -> failureOfOnline(partitionId, failure);
        };
    }

    private @Nullable Failure failureOfOnline(int partitionId, @Nullable Failure failure) {
        if (known.isLocalVoter(partitionId)) {
            return failure;
        }
        if (known.isEndKnown(partitionId)) {
            return null; // served by its replicas on other nodes
        }
        return failure == null ? new Failure.PartitionUnreachable(partitionId) : failure;
    }

    public boolean hasLocalReplica(int partitionId) {
        return known.isLocalVoter(partitionId);
    }

    public boolean isServedRemotely(int partitionId) {
        return !known.isLocalVoter(partitionId)
                || known.readRouteOf(partitionId) == Route.FORWARDED;
    }

    /** Returns the cluster's part of {@link CommitPublisher#availabilityVersion}. */
    public long availabilityVersion() {
        return components.manager.membershipView().fence() == null
                        && known.offlineReplicaRoutes().isIdle()
                ? known.version()
                : CommitPublisher.NO_VERSION;
    }

    /** See {@link io.sierra.cluster.Node#readIndex}. */
    public void readIndex(int partitionId, ReadIndexCallback receiver) {
        components.readIndex.requestReadIndex(partitionId, receiver);
    }

    @Override
    public ReadBarriers readBarriers() {
        return components.readIndex;
    }

    @Override
    public void awaitVisibleOnAllNodes(int partitionId, long end) {
        components.broadcast.awaitVisibleOn(
                components.manager.membershipView().liveNodes().stream()
                        .filter(node -> node != nodeIndex)
                        .toList(),
                partitionId,
                end);
    }

    @Override
    public void onVisibilityRequest(IntConsumer listener) {
        components.broadcast.onVisibilityRequest(listener);
    }

    @Override
    public byte[] askGroups(int node, byte[] question) throws IOException {
        return components.control.askGroups(node, question);
    }

    @Override
    public void setGroupResponder(GroupResponder responder) {
        components.control.setGroupResponder(responder);
    }

    /**
     * Returns the ends of all partitions. Blocks.
     *
     * @param skipsLeaderless whether a partition without a leader gets the end -1
     */
    public ConsistentCut takeCut(boolean skipsLeaderless) throws IOException {
        UUID clusterId = components.manager.membershipView().clusterId();
        if (clusterId == null) {
            throw new IOException(
                    "the cluster has not formed yet: start all of its nodes before you back it up");
        }
        CutCoordinator.PartitionEnds found = components.snapshots.takeCut(skipsLeaderless);
        return new ConsistentCut(
                StoreMetadata.storeIdOfCluster(clusterId),
                segmentSizeBytes,
                store.features(),
                found.ends(),
                found.areOfOneInstant());
    }

    // ---- Erasure and retention

    /** See {@link StoreStatus#eraseStatusByNode}. */
    public List<NodeErasureStatus> eraseStatusByNode(@Nullable StreamId streamId) {
        return components.erasures.collectErasureStatus(
                components.manager.membershipView().members().stream()
                        .map(ClusterStatus.Member::index)
                        .toList(),
                streamId);
    }

    /** Returns the service that asks other nodes for the ages of their events and their clocks. */
    public ControlService controlService() {
        return components.control;
    }

    /**
     * Looks for due deadlines, compactions and segment rolls now instead of within a second, as
     * after a step of the clock. Does not wait for that work.
     */
    public void runDueWork() {
        components.replicas.agents().forEach(ReplicaAgent::runDueWork);
    }

    // ---- Recovery

    @Override
    public List<QuorumRecoveryOutcome> recoverPartitions(QuorumRecoveryRequest request)
            throws IOException {
        return components.recovery.run(request, status());
    }

    @Override
    public void onRewind(QuorumRecoveryRequest.RewindReceiver receiver) {
        components.recovery.setRewindReceiver(receiver);
    }

    /** Starts to heal corrupt segments from other replicas. */
    public void startHealing(Duration recheck, Consumer<String> onCorruption) {
        components.healing.start(recheck, onCorruption);
    }

    /** Returns the service, which the caller must start. */
    public CloneService cloneService() {
        return components.cloning;
    }

    @Override
    public @Nullable CloneProgress cloneProgress() {
        return components.cloning.progress();
    }
}
