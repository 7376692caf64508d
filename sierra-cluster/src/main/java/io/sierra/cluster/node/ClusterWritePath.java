package io.sierra.cluster.node;

import io.sierra.cluster.NodeOptions;
import io.sierra.cluster.clone.CloneService;
import io.sierra.cluster.commit.LeaderConnectivity;
import io.sierra.cluster.config.CloneOptions;
import io.sierra.cluster.consistency.ConsistentSnapshot;
import io.sierra.cluster.consistency.ReadBarriers;
import io.sierra.cluster.consistency.SnapshotCoordinator;
import io.sierra.cluster.health.UserListTracker;
import io.sierra.cluster.manager.MembershipSnapshot;
import io.sierra.cluster.manager.NodeRuntime;
import io.sierra.cluster.membership.Handshake;
import io.sierra.cluster.membership.ReplicaPlacement;
import io.sierra.cluster.membership.TopologyAdmin;
import io.sierra.cluster.partition.FencingReason;
import io.sierra.cluster.remote.ControlService;
import io.sierra.cluster.replica.ReplicaAgent;
import io.sierra.cluster.replica.ReplicaStateSnapshot;
import io.sierra.cluster.replica.ReplicaStateTable;
import io.sierra.cluster.routing.AppendRouter;
import io.sierra.cluster.routing.ReadIndexCallback;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.NodeAvailability;
import io.sierra.cluster.status.NodeErasureStatus;
import io.sierra.cluster.status.QuorumRecoveryOutcome;
import io.sierra.cluster.status.QuorumRecoveryRequest;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.deadline.DeadlineOptions;
import io.sierra.storage.deadline.DeadlineService;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.write.BackPressureCounts.Cause;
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
 * The write path of a cluster node. It hands each append to the {@link AppendRouter}, which sends
 * it to the partition's leader, on this node or another. Other requests go to the responsible one
 * of the {@link ClusterComponents}. Thread-safe.
 */
final class ClusterWritePath implements WritePath {
    private final int nodeIndex;
    private final StoreEngine store;
    private final Partitioning partitioning;
    private final long segmentSizeBytes;
    private final ClusterComponents components;

    /** Starts the components and connects to the other nodes. */
    ClusterWritePath(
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
        this.partitioning = store.partitioning();
        this.segmentSizeBytes = node.store().segmentSizeBytes();
        this.components =
                new ClusterComponents(
                        node, store, device, shared, onBatch, deadlines, zone, clone, runtime);
        components.joinCluster(new PeerMessageDispatcher(components, runtime.nanoClock()));
    }

    @Override
    public @Nullable Failure offer(AppendRequest request) {
        int partitionId = partitioning.partitionOf(request.partitionKey());
        if (components.manager.nodes().fence() != null) {
            return new Failure.NoLeader(partitionId);
        }
        if (components.awaitsReplicas(partitionId)) {
            return new Failure.AwaitingReplicas(partitionId);
        }
        Failure failure = components.router.offer(request);
        if (failure instanceof Failure.MailboxFull(int bucketId)) {
            store.buckets().get(bucketId).backPressure().increment(Cause.ROUTER_QUEUE);
        }
        return failure;
    }

    @Override
    public void startHealing(Duration recheck, Consumer<String> onCorruption) {
        components.healing.start(recheck, onCorruption);
    }

    @Override
    public CloneService cloning() {
        return components.cloning;
    }

    @Override
    public DeadlineService deadlines() {
        return components.deadlines;
    }

    @Override
    public PartitionKeyRule keyRule() {
        return components.manager.isBlank() ? PartitionKeyRule.UNKNOWN : store.keyRule();
    }

    @Override
    public List<NodeErasureStatus> erasures(@Nullable StreamId streamId) {
        return components.erasures.on(
                components.manager.nodes().members().stream()
                        .map(ClusterStatus.Member::index)
                        .toList(),
                streamId);
    }

    @Override
    public void readIndex(int partitionId, ReadIndexCallback receiver) {
        components.readIndex.find(partitionId, receiver);
    }

    @Override
    public ReadBarriers readBarriers() {
        return components.readIndex;
    }

    @Override
    public void awaitVisibleOnAllNodes(int partitionId, long end) {
        components.broadcast.showOn(
                components.manager.nodes().thatAreUp().stream()
                        .filter(node -> node != nodeIndex)
                        .toList(),
                partitionId,
                end);
    }

    @Override
    public UserListTracker userList() {
        return components.monitors.userList();
    }

    @Override
    public ControlService control() {
        return components.control;
    }

    @Override
    public void onShow(IntConsumer follower) {
        components.broadcast.onShow(follower);
    }

    @Override
    public int queued(int bucketId) {
        return components.replicas.queued(bucketId);
    }

    @Override
    public TopologyAdmin topology() {
        return components.manager.admin();
    }

    @Override
    public void resize(int nodeCount) throws IOException {
        components.manager.resize(nodeCount);
    }

    @Override
    public ConsistentSnapshot consistentSnapshot() throws IOException {
        return snapshot(/* skipsLeaderless= */ false);
    }

    @Override
    public ConsistentSnapshot snapshotOfAvailable() throws IOException {
        return snapshot(/* skipsLeaderless= */ true);
    }

    private ConsistentSnapshot snapshot(boolean skipsLeaderless) throws IOException {
        MembershipSnapshot nodes = components.manager.nodes();
        UUID cluster = nodes.clusterId();
        if (cluster == null) {
            throw new IOException(
                    "the cluster has not formed yet: start all of its nodes before you back it up");
        }
        SnapshotCoordinator.PartitionEnds found = components.snapshots.find(skipsLeaderless);
        return new ConsistentSnapshot(
                StoreMetadata.storeIdOfCluster(cluster),
                segmentSizeBytes,
                store.features(),
                found.ends(),
                found.areOfOneInstant());
    }

    @Override
    public List<QuorumRecoveryOutcome> recoverPartitions(QuorumRecoveryRequest request)
            throws IOException {
        return components.recovery.run(request, clusterStatus());
    }

    @Override
    public void onRewind(QuorumRecoveryRequest.RewindReceiver receiver) {
        components.recovery.onRewind(receiver);
    }

    @Override
    public @Nullable FencingReason fence() {
        return components.manager.nodes().fence();
    }

    @Override
    public LeaderConnectivity connectivity() {
        return components.monitors.connectivity();
    }

    @Override
    public NodeAvailability availability() {
        return components.availability;
    }

    @Override
    public ClusterStatus clusterStatus() {
        MembershipSnapshot nodes = components.manager.nodes();
        List<ClusterStatus.Partition> partitions = new ArrayList<>();
        for (int id = 0; id < partitioning.partitionCount(); id++) {
            ReplicaStateSnapshot view = components.known.viewOf(id);
            ReplicaPlacement placement = nodes.placement();
            List<Integer> wantedNodes = placement == null ? List.of() : placement.replicasOf(id);
            boolean isForHere = wantedNodes.contains(nodeIndex);
            partitions.add(
                    new ClusterStatus.Partition(
                            id,
                            components.quorums.leaderOf(id, nodes.running()),
                            view.term(),
                            view.confirmedIndex(),
                            isForHere || components.known.isHere(id) ? view.lastIndex() : -1,
                            components.known.voterNodesOf(view),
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

    @Override
    public int guaranteedReplicas() {
        MembershipSnapshot nodes = components.manager.nodes();
        int replicas = Integer.MAX_VALUE;
        for (int id = 0; id < partitioning.partitionCount(); id++) {
            replicas = Math.min(replicas, nodes.guaranteedReplicas(components.known.viewOf(id)));
        }
        return replicas;
    }

    @Override
    public int leaderElsewhere(int partitionId) {
        int leader = components.known.leaderOf(partitionId);
        return leader == nodeIndex ? ReplicaStateTable.NOBODY : leader;
    }

    @Override
    public String stall() {
        return components.stall();
    }

    @Override
    public void onOtherLayout(Consumer<Handshake.Layout> listener) {
        components.manager.onOtherLayout(listener);
    }

    @Override
    public void runDueWork() {
        components.replicas.agents().forEach(ReplicaAgent::runDueWork);
    }

    @Override
    public void transferLeadership() {
        try {
            for (CountDownLatch handedOver :
                    components.replicas.agents().stream()
                            .map(ReplicaAgent::letOthersLead)
                            .toList()) {
                handedOver.await();
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() {
        components.close();
    }
}
