package io.sierra.cluster.node;

import io.sierra.cluster.NodeOptions;
import io.sierra.cluster.clone.CloneContext;
import io.sierra.cluster.clone.CloneService;
import io.sierra.cluster.clone.LiveCloneClusterView;
import io.sierra.cluster.commit.LeaderConnectivity;
import io.sierra.cluster.config.CloneOptions;
import io.sierra.cluster.config.ClusterOptions;
import io.sierra.cluster.consistency.CommitVisibilityWaiter;
import io.sierra.cluster.consistency.CutCoordinator;
import io.sierra.cluster.consistency.ReadIndexClient;
import io.sierra.cluster.consistency.VisibilityBroadcast;
import io.sierra.cluster.erasure.ClusterErasureReporter;
import io.sierra.cluster.healing.HealingService;
import io.sierra.cluster.health.ClockSkewEstimator;
import io.sierra.cluster.manager.ClusterManager;
import io.sierra.cluster.manager.MembershipView;
import io.sierra.cluster.manager.NodeAvailabilityMonitor;
import io.sierra.cluster.manager.NodeRuntime;
import io.sierra.cluster.manager.OfflineReplicaPoller;
import io.sierra.cluster.manager.PeerHealthMonitors;
import io.sierra.cluster.manager.QuorumLossRecovery;
import io.sierra.cluster.manager.QuorumTracker;
import io.sierra.cluster.membership.Handshake;
import io.sierra.cluster.membership.NodeIdentity;
import io.sierra.cluster.membership.QuorumState;
import io.sierra.cluster.partition.ElectionTerms;
import io.sierra.cluster.partition.LogCopyThrottle;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.ReplicaLogSummary;
import io.sierra.cluster.partition.ReplicationTimeouts;
import io.sierra.cluster.remote.ControlService;
import io.sierra.cluster.remote.OfflineReplicaReadRoutes.Route;
import io.sierra.cluster.remote.PartitionMetadataCache;
import io.sierra.cluster.remote.RemoteReadManager;
import io.sierra.cluster.replica.ReplicaContext;
import io.sierra.cluster.replica.ReplicaManager;
import io.sierra.cluster.replica.ReplicaMemoryLimits;
import io.sierra.cluster.replica.ReplicaStateTable;
import io.sierra.cluster.routing.AppendFeatureGate;
import io.sierra.cluster.routing.AppendRouter;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.ReplicaLogGapReport;
import io.sierra.cluster.transport.PeerTransport;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.age.SegmentAges;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.concurrent.FailFastThreadGroup;
import io.sierra.storage.deadline.DeadlineOptions;
import io.sierra.storage.deadline.DeadlineService;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.FormatFeatures;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Creates the components of a cluster node, such as the append router, the replicas and the cluster
 * manager, connects them with callbacks, and starts and stops them in order. {@link ClusterNode}
 * calls the components for local requests, and {@link PeerMessageDispatcher} for messages from
 * other nodes. Thread-safe; {@link ClusterManager} owns the mutable state.
 */
final class ClusterComponents {
    /** Maximum number of buckets whose partitions this node copies to new replicas concurrently. */
    private static final int BUCKETS_MOVED_AT_ONCE = 2;

    final RemoteReadManager remote;
    final ControlService control;
    final PartitionMetadataCache known;
    final ReplicaManager replicas;
    final AppendRouter router;
    final ReadIndexClient readIndex;
    final CutCoordinator snapshots;
    final ClusterErasureReporter erasures;
    final VisibilityBroadcast broadcast;
    final PeerHealthMonitors monitors;
    final NodeAvailabilityMonitor availability;
    final QuorumTracker quorums;
    final ClusterManager manager;
    final QuorumLossRecovery recovery;
    final HealingService healing;
    final CloneService cloning;
    final DeadlineService deadlines;

    private final NodeRuntime runtime;
    private final ClusterOptions options;
    private final StoreEngine store;
    private final Partitioning partitioning;
    private final PeerTransport transport;
    private final long segmentSizeBytes;
    private final IntConsumer onBatch;
    private final CommitVisibilityWaiter visibility;
    private final FailFastThreadGroup threads;

    /** Creates the components and starts the bucket threads. Call {@link #joinCluster} next. */
    ClusterComponents(
            NodeOptions node,
            StoreEngine store,
            Device device,
            SharedComponents shared,
            IntConsumer onBatch,
            DeadlineOptions deadlineOptions,
            String zone,
            CloneOptions cloneOptions,
            NodeRuntime runtime)
            throws IOException {
        this.runtime = runtime;
        ClockSkewEstimator clocks =
                new ClockSkewEstimator(
                        ElectionTerms.MAX_NODES,
                        deadlineOptions.clock(),
                        runtime.nanoClock(),
                        runtime.randomLong());
        this.options = shared.options();
        this.store = store;
        this.partitioning = store.partitioning();
        this.transport = shared.transport();
        this.segmentSizeBytes = node.store().segmentSizeBytes();
        this.remote = shared.remote();
        this.known = remote.metadataCache();
        known.setClock(runtime.nanoClock());
        this.onBatch = onBatch;
        this.control =
                new ControlService(
                        options.nodeIndex(), remote, transport, new ControlHandler(shared.ages()));

        // Clones, replication and appends
        shared.table().setMinimumVotersSource(this::minimumVoters);
        this.cloning = newCloneService(device, shared, cloneOptions);
        this.visibility =
                new CommitVisibilityWaiter(
                        partitioning,
                        remote.reader(),
                        this::onReportedEnd,
                        options.patience(),
                        runtime.nanoClock());
        this.replicas =
                new ReplicaManager(
                        partitioning,
                        store.buckets(),
                        node.writerThreads(),
                        replicaContext(shared, node.writerThreads(), deadlineOptions.clock()),
                        runtime.nanoClock());
        this.router = newRouter(replicas, visibility);

        // Failure detection
        this.monitors =
                new PeerHealthMonitors(
                        options, remote, replicas, transport, clocks, this::nodes, runtime);

        // Consistent reads, and the erasure reports that need them
        this.readIndex =
                newReadIndexClient(shared.table(), replicas, visibility, monitors.connectivity());
        this.snapshots =
                new CutCoordinator(
                        options.nodeIndex(),
                        partitioning.partitionCount(),
                        replicas::pauseWrites,
                        transport,
                        () -> nodes().liveNodes(),
                        readIndex::requestReadIndex);
        this.erasures =
                new ClusterErasureReporter(
                        store,
                        remote,
                        control,
                        readIndex::requestReadIndex,
                        this::stallOf,
                        cloning::mayHoldDonorFiles);
        this.broadcast = new VisibilityBroadcast(remote, control, visibility);

        // Quorums and availability
        this.quorums =
                new QuorumTracker(
                        partitioning.partitionCount(),
                        shared.table(),
                        known,
                        monitors.connectivity()::isLeaderReachable,
                        runtime.nanoTime());
        this.availability = newAvailability(monitors, readIndex, quorums);

        // Membership, and the services that depend on it
        this.manager = newManager(shared, device, zone);
        this.recovery =
                new QuorumLossRecovery(
                        options.nodeIndex(), store, manager, replicas, remote, transport);
        this.healing =
                new HealingService(store, new HealingPeers(), transport, recoveryBytesPerSecond());
        shared.table().setLeaderChangeListener(this::onLeaderChanged);
        this.deadlines = newDeadlineService(device, deadlineOptions, monitors);

        this.threads = runtime.bucketThreads().apply(replicas.agents());
    }

    /** Starts the timers and the transport, whose threads may use any component immediately. */
    void joinCluster(PeerTransport.Listener listener) throws IOException {
        remote.setListener(new RemoteListener());
        manager.resumeBootstrap();
        store.setFeatureEnabler(manager::enableFeature);
        manager.startTicks(); // links carry messages before the transport has joined a view
        try {
            transport.start(listener);
        } catch (IOException e) {
            manager.close();
            throw e;
        }
    }

    /** Transfers leaderships first, so that other nodes need not wait for an election timeout. */
    void close() {
        cloning.close();
        healing.close();
        replicas.agents().forEach(agent -> agent.close());
        threads.join();
        deadlines.close();
        router.close();
        readIndex.close();
        remote.close();
        control.close();
        manager.close();
        transport.close();
    }

    // ---- Construction of the components

    private CloneService newCloneService(
            Device device, SharedComponents shared, CloneOptions cloneOptions) throws IOException {
        return new CloneService(
                new CloneContext(
                        store,
                        device,
                        new LiveCloneClusterView(
                                options.nodeIndex(), device, this::nodes, shared.table(), known),
                        transport,
                        cloneOptions,
                        recoveryBytesPerSecond(),
                        () -> TimeUnit.NANOSECONDS.toMillis(runtime.nanoTime()),
                        runtime::randomLong),
                /* isMember= */ shared.identity().clusterId() != null);
    }

    private ReplicaContext replicaContext(
            SharedComponents shared, int writerThreads, InstantSource clock) {
        NodeIdentity identity = shared.identity();
        return new ReplicaContext(
                new Member(identity.nodeIndex(), identity.incarnation()),
                transport,
                shared.table(),
                this::onCommitted,
                this::onLostData,
                clock,
                runtime::randomLong,
                ReplicaMemoryLimits.of(
                        partitioning.partitionCount(), writerThreads, segmentSizeBytes),
                options.moveBytesPerSecond() == 0
                        ? LogCopyThrottle.withDefaultRates(BUCKETS_MOVED_AT_ONCE)
                        : new LogCopyThrottle(BUCKETS_MOVED_AT_ONCE, options.moveBytesPerSecond()),
                ReplicationTimeouts.DEFAULT);
    }

    private AppendRouter newRouter(ReplicaManager replicas, CommitVisibilityWaiter visibility) {
        return new AppendRouter(
                partitioning,
                options.nodeIndex(),
                known::leaderOf,
                replicas::offer,
                this::admits,
                transport,
                visibility,
                options.patience(),
                runtime.nanoClock(),
                runtime.clock(),
                runtime.random());
    }

    private ReadIndexClient newReadIndexClient(
            ReplicaStateTable table,
            ReplicaManager replicas,
            CommitVisibilityWaiter visibility,
            LeaderConnectivity connectivity) {
        return new ReadIndexClient(
                options.nodeIndex(),
                known,
                table,
                replicas,
                transport,
                connectivity,
                visibility,
                options.patience(),
                runtime.nanoClock(),
                runtime.randomLong());
    }

    private NodeAvailabilityMonitor newAvailability(
            PeerHealthMonitors monitors, ReadIndexClient readIndex, QuorumTracker quorums) {
        return new NodeAvailabilityMonitor(
                store,
                this::inventory,
                known,
                monitors.connectivity(),
                monitors.brokenLinkDetector(),
                readIndex,
                this::stall,
                quorums,
                this::nodes,
                runtime.thread(),
                runtime.nanoClock());
    }

    /** Call once all fields that {@link ClusterManager.Components} lists are assigned. */
    private ClusterManager newManager(SharedComponents shared, Device device, String zone)
            throws IOException {
        return new ClusterManager(
                options,
                zone,
                shared.identity(),
                store,
                device,
                new Handshake.Layout(partitioning.partitionCount(), segmentSizeBytes),
                new ClusterManager.Components(
                        transport,
                        shared.table(),
                        remote,
                        replicas,
                        router,
                        visibility,
                        readIndex,
                        newOfflineReplicaPoller(),
                        erasures,
                        availability,
                        monitors,
                        quorums),
                runtime);
    }

    private OfflineReplicaPoller newOfflineReplicaPoller() {
        return new OfflineReplicaPoller(
                options.nodeIndex(),
                partitioning.partitionCount(),
                remote,
                readIndex.leaderRoundExchange(),
                this::onRemoteEnd,
                runtime);
    }

    private ReplicaLogGapReport inventory() {
        return healing.logGapReport();
    }

    private DeadlineService newDeadlineService(
            Device device, DeadlineOptions deadlineOptions, PeerHealthMonitors monitors) {
        return new DeadlineService(
                store.buckets().stream().map(Bucket::deadlineScheduler).toList(),
                partitioning,
                store.reader(),
                device,
                store.restoreState()::state,
                deadlineOptions,
                monitors::peerClocks,
                store.readCacheBudget());
    }

    private long recoveryBytesPerSecond() {
        return options.moveBytesPerSecond() == 0
                ? LogCopyThrottle.RECOVERY_BYTES_PER_SECOND
                : options.moveBytesPerSecond();
    }

    // ---- Callbacks of the components

    private MembershipView nodes() {
        return manager.membershipView();
    }

    private void onLostData(long incarnation) {
        manager.onDataLossReported(incarnation);
    }

    /** Returns how many voters a partition needs before it accepts appends (rule M9). */
    private int minimumVoters() {
        return store.restoreState().state().awaitsReplicas()
                ? options.effectiveReplicationFactor(options.nodeCount()) / 2 + 1
                : 1;
    }

    /** Returns true if the leader of a restored partition would reject an append. */
    boolean awaitsReplicas(int partitionId) {
        int minimum = minimumVoters();
        return minimum > 1 && known.replicaStateOf(partitionId).voters().size() < minimum;
    }

    /** See {@link AppendFeatureGate}. A node that forwards an append may not know the seal yet. */
    private boolean admits(AppendRequest request, int partitionId) {
        return !StoreSeal.rejects(store, request) && hasFeatureFor(request, partitionId);
    }

    private boolean hasFeatureFor(AppendRequest request, int partitionId) {
        String feature =
                FormatFeatures.neededBy(partitionId, request.partitionKey(), request.events());
        return feature == null || manager.requestFeature(feature);
    }

    // ---- Visibility of committed events

    /** Handles newly committed entries of a bucket, on the bucket's thread. */
    private void onCommitted(int bucketId) {
        visibility.onBatchCommitted(bucketId);
        onBatch.accept(bucketId);
        manager.broadcastIfUrgent();
    }

    private void onLeaderChanged(int partitionId) {
        router.onLeaderChanged(partitionId);
    }

    /** Handles events that have become readable from other nodes. */
    private void onRemoteEnd(int partitionId) {
        visibility.onEndAdvanced(partitionId);
        onBatch.accept(partitioning.bucketOf(partitionId));
    }

    /** Switches readers to remote replicas if the local replica is unusable or late. */
    private void onReportedEnd(int partitionId, long end, boolean isLate) {
        if (isLate
                || !known.isLocalVoter(partitionId)
                || known.readRouteOf(partitionId) != Route.ONLINE
                || stallOf(partitionId) != null) {
            remote.onCommittedEnd(partitionId, end);
        }
    }

    private @Nullable String stallOf(int partitionId) {
        return replicas.stallReason(partitioning.bucketOf(partitionId), options.patience());
    }

    /** Returns why replication is stalled; empty if it is not, or if all nodes' disks are full. */
    private String stall() {
        if (!manager.membershipView().isRoomAnywhere()) {
            return "";
        }
        return IntStream.range(0, partitioning.bucketCount())
                .mapToObj(id -> {
                    String stall = replicas.stallReason(id, options.patience());
                    return stall == null
                            ? ""
                            : "bucket %d cannot store new events: %s".formatted(id, stall);
                })
                .filter(reason -> !reason.isEmpty())
                .findFirst()
                .orElse("");
    }

    private final class HealingPeers implements HealingService.Peers {
        @Override
        public List<ClusterStatus.Member> otherMembers() {
            return nodes().members().stream()
                    .filter(member -> member.index() != options.nodeIndex())
                    .toList();
        }

        @Override
        public List<Integer> votersOf(int partitionId) {
            return known.replicaStateOf(partitionId).voters().stream().map(Member::node).toList();
        }

        @Override
        public boolean hasQuorum(int partitionId) {
            return availability.quorumOf(partitionId) == QuorumState.PRESENT;
        }

        @Override
        public List<Integer> replacedVotersOf(int partitionId) {
            return quorums.replacedVotersOf(partitionId, nodes().running());
        }

        @Override
        public boolean hasReplicaProblems() {
            return !availability.replicaProblems().isEmpty();
        }

        @Override
        public Future<Optional<ReplicaLogSummary>> localLogSummary(int partitionId) {
            return replicas.summarizeLog(partitionId);
        }
    }

    private final class ControlHandler implements ControlService.Handler {
        private final SegmentAges ages;

        ControlHandler(SegmentAges ages) {
            this.ages = ages;
        }

        @Override
        public EraseStatus erasureProgress(Map<Integer, Long> ends, @Nullable StreamId streamId)
                throws IOException {
            return erasures.localEraseStatus(ends, streamId);
        }

        @Override
        public void awaitVisible(int partitionId, long end) {
            broadcast.awaitVisibleLocally(partitionId, end);
        }

        @Override
        public long endSequenceOlderThan(int partitionId, Duration age) throws IOException {
            return ages.endSequenceOlderThan(partitionId, age);
        }

        @Override
        public long clockJumpMillis() {
            return ages.clockJumpDetector().jumpMillis();
        }
    }

    private final class RemoteListener implements RemoteReadManager.Listener {
        @Override
        public void onEndAdvanced(int partitionId) {
            onRemoteEnd(partitionId);
        }

        @Override
        public void onLeaderChanged(int partitionId) {
            ClusterComponents.this.onLeaderChanged(partitionId);
        }

        @Override
        public void onRemovedFromVoters(int partitionId, long configurationIndex) {
            replicas.onRemovedFromVoters(partitionId, configurationIndex);
        }
    }
}
