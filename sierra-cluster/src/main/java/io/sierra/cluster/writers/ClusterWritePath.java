package io.sierra.cluster.writers;

import io.sierra.cluster.ClusterOptions;
import io.sierra.cluster.ClusterStatus;
import io.sierra.cluster.ConsistentSnapshot;
import io.sierra.cluster.LatestEnd;
import io.sierra.cluster.MessageKinds;
import io.sierra.cluster.NodeErasures;
import io.sierra.cluster.NodeOptions;
import io.sierra.cluster.internal.Availability;
import io.sierra.cluster.internal.CloneOptions;
import io.sierra.cluster.internal.Quorum;
import io.sierra.cluster.internal.RecoveryOutcome;
import io.sierra.cluster.internal.RecoveryRequest;
import io.sierra.cluster.internal.ReplicaInventory;
import io.sierra.cluster.membership.Capability;
import io.sierra.cluster.membership.Hello;
import io.sierra.cluster.membership.Identity;
import io.sierra.cluster.membership.Placement;
import io.sierra.cluster.membership.Protocol;
import io.sierra.cluster.membership.internal.TopologyAdmin;
import io.sierra.cluster.partition.CopyLimits;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.Terms;
import io.sierra.cluster.partition.Times;
import io.sierra.cluster.partition.internal.Fence;
import io.sierra.cluster.partition.internal.LogReport;
import io.sierra.cluster.remote.KnownPartitions;
import io.sierra.cluster.remote.OfflineReplicas.Route;
import io.sierra.cluster.remote.RemotePartitions;
import io.sierra.cluster.replica.PartitionTable;
import io.sierra.cluster.replica.PartitionView;
import io.sierra.cluster.replica.ReplicaAgent;
import io.sierra.cluster.replica.ReplicaContext;
import io.sierra.cluster.replica.ReplicaLimits;
import io.sierra.cluster.replica.Replicas;
import io.sierra.cluster.routing.AppendGate;
import io.sierra.cluster.routing.AppendRouter;
import io.sierra.cluster.subscription.Connectivity;
import io.sierra.cluster.transport.PeerTransport;
import io.sierra.cluster.writers.internal.clone.CloneContext;
import io.sierra.cluster.writers.internal.clone.CloneMessages;
import io.sierra.cluster.writers.internal.clone.CloneService;
import io.sierra.cluster.writers.internal.clone.MembershipView;
import io.sierra.cluster.writers.internal.healing.HealingMessages;
import io.sierra.cluster.writers.internal.healing.HealingService;
import io.sierra.cluster.writers.internal.health.ClockSkewEstimator;
import io.sierra.cluster.writers.internal.health.Heartbeat;
import io.sierra.cluster.writers.internal.membership.ClusterAvailability;
import io.sierra.cluster.writers.internal.membership.ClusterManager;
import io.sierra.cluster.writers.internal.membership.MembershipSnapshot;
import io.sierra.cluster.writers.internal.membership.NodeRuntime;
import io.sierra.cluster.writers.internal.membership.OfflineReplicaPoller;
import io.sierra.cluster.writers.internal.membership.PartitionRecovery;
import io.sierra.cluster.writers.internal.membership.PeerMonitors;
import io.sierra.cluster.writers.internal.membership.ProtocolAgreement;
import io.sierra.cluster.writers.internal.membership.QuorumTracker;
import io.sierra.cluster.writers.internal.membership.RecoveryMessage;
import io.sierra.cluster.writers.internal.reads.ReadBarrier;
import io.sierra.cluster.writers.internal.reads.ReadIndexClient;
import io.sierra.cluster.writers.internal.reads.SnapshotCoordinator;
import io.sierra.cluster.writers.internal.reads.VisibilityWaiter;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.event.OrderedTime;
import io.sierra.protocol.event.internal.Deadline;
import io.sierra.protocol.id.KeyRule;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.internal.FractionalTime;
import io.sierra.protocol.internal.Internal;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.EventStore;
import io.sierra.storage.Features;
import io.sierra.storage.MetaFile;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.deadline.internal.DeadlineOptions;
import io.sierra.storage.deadline.internal.DeadlineService;
import io.sierra.storage.internal.BackPressureCounts.Cause;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The write path of a cluster node. Wires the components together, and dispatches local calls and
 * messages from other nodes to them. Thread-safe; {@link ClusterManager} owns the mutable state.
 */
final class ClusterWritePath implements Writers, PeerTransport.Listener {
    /** Maximum number of buckets whose partitions this node copies to new replicas concurrently. */
    private static final int BUCKETS_MOVED_AT_ONCE = 2;

    /** Leaders of this version take every event of a {@code $deadline-} stream for a record. */
    private static final int PROTOCOL_WITH_RESERVED_PREFIX = 7;

    private final NodeRuntime runtime;
    private final ClusterOptions options;
    private final EventStore store;
    private final Partitioning partitioning;
    private final PeerTransport transport;
    private final long segmentSizeBytes;
    private final RemotePartitions remote;
    private final KnownPartitions known;
    private final IntConsumer onBatch;
    private final VisibilityWaiter visibility;
    private final Replicas replicas;
    private final AppendRouter router;
    private final ReadIndexClient readIndex;
    private final SnapshotCoordinator snapshots;
    private final ClusterErasureReporter erasures;
    private final ReadBarrier barrier;
    private final PeerMonitors monitors;
    private final ClusterAvailability availability;
    private final QuorumTracker quorums;
    private final ClusterManager manager;
    private final PartitionRecovery recovery;
    private final HealingService healing;
    private final CloneService cloning;
    private final DeadlineService deadlines;
    private final FailFastThreadGroup threads;

    ClusterWritePath(
            NodeOptions node,
            EventStore store,
            Device device,
            Surroundings context,
            IntConsumer onBatch,
            DeadlineOptions deadlineOptions,
            String zone,
            CloneOptions cloneOptions,
            NodeRuntime runtime)
            throws IOException {
        this.runtime = runtime;
        ClockSkewEstimator clocks = newClockSkewEstimator(deadlineOptions.clock());
        this.options = context.options();
        this.store = store;
        this.partitioning = store.partitioning();
        this.transport = context.transport();
        this.segmentSizeBytes = node.store().segmentSizeBytes();
        this.remote = context.remote();
        this.known = remote.known();
        known.useClock(runtime.nanoClock());
        this.onBatch = onBatch;

        // Clones, replication and appends
        this.cloning = newCloneService(device, context, cloneOptions);
        this.visibility = newVisibilityWaiter();
        this.replicas = newReplicas(context, node.writerThreads(), deadlineOptions.clock());
        this.router = newRouter(replicas, visibility);

        // Consistent reads, and the erasure reports that need them
        this.readIndex = newReadIndexClient(replicas, visibility);
        this.snapshots = newSnapshotCoordinator(replicas, readIndex);
        this.erasures = newErasureReporter(readIndex, cloning);
        this.barrier = new ReadBarrier(remote, visibility);

        // Failure detection
        this.monitors =
                new PeerMonitors(options, known, replicas, transport, clocks, this::nodes, runtime);
        this.quorums = newQuorumTracker(context.table(), monitors);
        this.availability = newAvailability(monitors, readIndex, quorums);

        // Membership, and the services that depend on it
        this.manager = newManager(context, device, zone);
        this.recovery = newPartitionRecovery(manager, replicas);
        this.healing = newHealingService();
        context.table().onLeaderChanged(this::onLeaderChanged);
        this.deadlines = newDeadlineService(device, deadlineOptions, monitors);

        this.threads = runtime.bucketThreads().apply(replicas.agents());
        joinCluster();
    }

    /** Starts the timers and the transport, whose threads may use any component immediately. */
    private void joinCluster() throws IOException {
        remote.listen(new RemoteListener());
        manager.resumeFounding();
        store.onNewFeature((feature, _) -> manager.adoptFeature(feature));
        manager.startTicks(); // links carry messages before the transport has joined a view
        try {
            transport.start(this);
        } catch (IOException e) {
            manager.close();
            throw e;
        }
    }

    // ---- Construction of the components

    private ClockSkewEstimator newClockSkewEstimator(InstantSource clock) {
        return new ClockSkewEstimator(
                Terms.MAX_NODES, clock, runtime.nanoClock(), runtime.randomLong());
    }

    private CloneService newCloneService(
            Device device, Surroundings context, CloneOptions cloneOptions) throws IOException {
        return new CloneService(
                new CloneContext(
                        store,
                        device,
                        new MembershipView(
                                options.nodeIndex(), device, this::nodes, context.table(), known),
                        transport::send,
                        cloneOptions,
                        recoveryBytesPerSecond(),
                        () -> TimeUnit.NANOSECONDS.toMillis(runtime.nanoTime()),
                        runtime::randomLong),
                /* isMember= */ context.identity().clusterId() != null);
    }

    private VisibilityWaiter newVisibilityWaiter() {
        return new VisibilityWaiter(
                partitioning,
                remote.reader(),
                this::onReportedEnd,
                options.patience(),
                runtime.nanoClock());
    }

    private Replicas newReplicas(Surroundings context, int writerThreads, InstantSource clock) {
        return new Replicas(
                partitioning,
                store.buckets(),
                writerThreads,
                replicaContext(context, writerThreads, clock),
                runtime.nanoClock());
    }

    private ReplicaContext replicaContext(
            Surroundings context, int writerThreads, InstantSource clock) {
        Identity identity = context.identity();
        return new ReplicaContext(
                new Member(identity.nodeIndex(), identity.incarnation()),
                transport::send,
                context.table(),
                this::onCommitted,
                this::onLostData,
                clock,
                runtime::randomLong,
                ReplicaLimits.of(partitioning.partitionCount(), writerThreads, segmentSizeBytes),
                options.moveBytesPerSecond() == 0
                        ? CopyLimits.withDefaultRates(BUCKETS_MOVED_AT_ONCE)
                        : new CopyLimits(BUCKETS_MOVED_AT_ONCE, options.moveBytesPerSecond()),
                Times.DEFAULT);
    }

    private AppendRouter newRouter(Replicas replicas, VisibilityWaiter visibility) {
        return new AppendRouter(
                partitioning,
                options.nodeIndex(),
                known::leaderOf,
                replicas::offer,
                this::refusalOf,
                transport::send,
                visibility,
                options.patience(),
                runtime.nanoClock(),
                runtime.clock(),
                runtime.random());
    }

    private ReadIndexClient newReadIndexClient(Replicas replicas, VisibilityWaiter visibility) {
        return new ReadIndexClient(
                options.nodeIndex(),
                known,
                replicas,
                transport::send,
                visibility,
                options.patience(),
                runtime.nanoClock(),
                runtime.randomLong());
    }

    private SnapshotCoordinator newSnapshotCoordinator(
            Replicas replicas, ReadIndexClient readIndex) {
        return new SnapshotCoordinator(
                options.nodeIndex(),
                partitioning.partitionCount(),
                replicas::pause,
                transport::send,
                this::nodesThatAreUp,
                readIndex::find);
    }

    private ClusterErasureReporter newErasureReporter(
            ReadIndexClient readIndex, CloneService cloning) {
        return new ClusterErasureReporter(
                store,
                remote,
                readIndex::find,
                this::stallOf,
                () -> nodes().protocol(),
                cloning::mayHoldFiles);
    }

    private QuorumTracker newQuorumTracker(PartitionTable table, PeerMonitors monitors) {
        return new QuorumTracker(
                partitioning.partitionCount(),
                table,
                known,
                monitors.connectivity()::hearsLeader,
                runtime.nanoTime());
    }

    private ClusterAvailability newAvailability(
            PeerMonitors monitors, ReadIndexClient readIndex, QuorumTracker quorums) {
        return new ClusterAvailability(
                store,
                this::inventory,
                known,
                monitors.connectivity(),
                monitors.links(),
                readIndex,
                () -> !stall().isEmpty(),
                quorums,
                this::nodes,
                runtime.thread(),
                runtime.nanoClock());
    }

    /** Call once all fields that {@link ClusterManager.Components} lists are assigned. */
    private ClusterManager newManager(Surroundings context, Device device, String zone)
            throws IOException {
        return new ClusterManager(
                options,
                zone,
                context.identity(),
                store,
                device,
                new Hello.Layout(partitioning.partitionCount(), segmentSizeBytes),
                new ClusterManager.Components(
                        transport,
                        context.table(),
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
                readIndex,
                id -> onVisible(partitioning.bucketOf(id)),
                runtime);
    }

    private PartitionRecovery newPartitionRecovery(ClusterManager manager, Replicas replicas) {
        return new PartitionRecovery(
                options.nodeIndex(),
                partitioning.partitionCount(),
                manager,
                replicas,
                remote,
                transport::send);
    }

    private ReplicaInventory inventory() {
        return healing.inventory();
    }

    private HealingService newHealingService() {
        return new HealingService(
                store, new HealingPeers(), transport::send, recoveryBytesPerSecond());
    }

    private DeadlineService newDeadlineService(
            Device device, DeadlineOptions deadlineOptions, PeerMonitors monitors) {
        return new DeadlineService(
                store.buckets().stream().map(Bucket::deadlines).toList(),
                partitioning,
                store.reader(),
                device,
                deadlineOptions,
                monitors::peerClocks,
                this::firesDeadlinesOfAbsentStreams,
                store.readCacheBudget());
    }

    private long recoveryBytesPerSecond() {
        return options.moveBytesPerSecond() == 0
                ? CopyLimits.RECOVERY_BYTES_PER_SECOND
                : options.moveBytesPerSecond();
    }

    // ---- Callbacks of the components

    private boolean firesDeadlinesOfAbsentStreams() {
        return manager.agreedProtocol() >= ProtocolAgreement.FIRST_PROTOCOL;
    }

    private MembershipSnapshot nodes() {
        return manager.nodes();
    }

    private List<Integer> nodesThatAreUp() {
        return manager.nodes().thatAreUp();
    }

    private void onLostData(long incarnation) {
        manager.onLostData(incarnation);
    }

    /** See {@link AppendGate}. */
    private @Nullable Failure refusalOf(AppendRequest request, int partitionId, int leader) {
        Failure ofDeadlines = refusalOfDeadlineStreams(request, partitionId, leader);
        if (ofDeadlines != null) {
            return ofDeadlines;
        }
        Capability needed = neededBy(request);
        if (needed != null) {
            String refusal = remote.releases().refusalOf(needed, leader);
            if (needed
                    == Capability
                            .FRACTIONS) { // an older node would take the time for an assigned one
                for (ClusterStatus.Member member : manager.nodes().members()) {
                    refusal =
                            refusal == null
                                    ? remote.releases().refusalOf(needed, member.index())
                                    : refusal;
                }
            }
            if (refusal != null) {
                return new Failure.InvalidArgument(refusal);
            }
        }
        String feature = Features.neededBy(partitionId, request.partitionKey(), request.events());
        return feature == null ? null : manager.refusalOf(feature, partitionId);
    }

    private @Nullable Failure refusalOfDeadlineStreams(
            AppendRequest request, int partitionId, int leader) {
        List<NewEvent> events = request.events();
        Failure refusal = null;
        for (int i = 0; i < events.size() && refusal == null; i++) {
            NewEvent event = events.get(i);
            if (Deadline.isRecord(event, request.partitionKey())) {
                refusal = manager.refusalOfDeadline(partitionId);
            } else if (Deadline.isRecordStream(event.streamId())
                    && reservesDeadlinePrefix(leader)) {
                refusal =
                        new Failure.InvalidArgument(
                                "stream %s cannot be written until node %d is upgraded"
                                        .formatted(event.streamId(), leader));
            }
        }
        return refusal;
    }

    private boolean reservesDeadlinePrefix(int node) {
        return manager.nodes().members().stream()
                .anyMatch(member ->
                        member.index() == node
                                && member.protocol() == PROTOCOL_WITH_RESERVED_PREFIX);
    }

    /** Returns the newest capability that the leader needs for an append; null if none. */
    private static @Nullable Capability neededBy(AppendRequest request) {
        List<NewEvent> events = request.events();
        Capability needed = request.checks().isEmpty() ? null : Capability.CHECKS;
        for (int i = 0; i < events.size(); i++) {
            if (FractionalTime.is(events.get(i).timestampMillis())) {
                return Capability.FRACTIONS;
            }
            if (Deadline.isRecord(events.get(i), request.partitionKey())) {
                needed = Capability.DEADLINES;
            } else if (needed != Capability.DEADLINES
                    && OrderedTime.is(events.get(i).timestampMillis())) {
                needed = Capability.ENTRY_TIMES;
            }
        }
        return needed;
    }

    // ---- Visibility of committed events

    /** Handles newly committed entries of a bucket, on the bucket's thread. */
    private void onCommitted(int bucketId) {
        onVisible(bucketId);
        manager.onCommitted();
    }

    private void onLeaderChanged(int partitionId) {
        router.onLeaderChanged(partitionId);
    }

    private void onVisible(int bucketId) {
        visibility.onBatch(bucketId);
        onBatch.accept(bucketId);
    }

    /** Switches readers to remote replicas if the local replica is unusable or late. */
    private void onReportedEnd(int partitionId, long end, boolean isLate) {
        if (isLate
                || !known.isHere(partitionId)
                || known.routeOf(partitionId) != Route.ONLINE
                || stallOf(partitionId) != null) {
            remote.onEnd(partitionId, end);
        }
    }

    private @Nullable String stallOf(int partitionId) {
        return replicas.stallOf(partitioning.bucketOf(partitionId), options.patience());
    }

    private final class HealingPeers implements HealingService.Peers {
        @Override
        public List<ClusterStatus.Member> others() {
            return nodes().members().stream()
                    .filter(member -> member.index() != options.nodeIndex())
                    .toList();
        }

        @Override
        public List<Integer> votersOf(int partitionId) {
            return known.viewOf(partitionId).voters().stream().map(Member::node).toList();
        }

        @Override
        public boolean hasQuorum(int partitionId) {
            return availability.quorumOf(partitionId) == Quorum.PRESENT;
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
        public Future<Optional<LogReport>> localLogOf(int partitionId) {
            return replicas.report(partitionId);
        }
    }

    private final class RemoteListener implements RemotePartitions.Listener {
        @Override
        public void onEnd(int partitionId) {
            onVisible(partitioning.bucketOf(partitionId));
        }

        @Override
        public void onLeaderChanged(int partitionId) {
            ClusterWritePath.this.onLeaderChanged(partitionId);
        }

        @Override
        public void onLeftOut(int partitionId, long configurationIndex) {
            replicas.onLeftOut(partitionId, configurationIndex);
        }
    }

    // ---- Messages from other nodes, on transport threads

    @Override
    public void onHello(int node, long incarnation, byte[] hello) {
        manager.onHello(node, incarnation, hello);
    }

    @Override
    public void onMessage(int node, long incarnation, byte[] message) {
        if (message.length == 0 || !manager.isAdmitted(node, incarnation)) {
            return;
        }
        monitors.heartbeats().onMessage(node, runtime.nanoTime());
        switch (message[0]) {
            case MessageKinds.HEARTBEAT -> monitors.onHeartbeat(node, Heartbeat.decode(message));
            case ProtocolAgreement.MESSAGE_KIND -> manager.onProtocolAgreement(message);
            case MessageKinds.FIND_END, MessageKinds.END ->
                    readIndex.onMessage(node, ByteBuffer.wrap(message));
            case MessageKinds.PAUSE,
                    MessageKinds.PAUSED,
                    MessageKinds.GO_ON,
                    MessageKinds.SURE,
                    MessageKinds.REFUSED ->
                    snapshots.onMessage(node, ByteBuffer.wrap(message));
            case MessageKinds.METADATA, MessageKinds.READ, MessageKinds.READ_ANSWER ->
                    remote.onMessage(node, message);
            case MessageKinds.APPEND, MessageKinds.APPEND_ANSWERS ->
                    router.onMessage(node, message);
            case HealingMessages.REQUEST_KIND, HealingMessages.REPLY_KIND ->
                    healing.onMessage(node, message);
            case RecoveryMessage.KIND -> recovery.onMessage(node, message);
            case CloneMessages.REQUEST_KIND, CloneMessages.REPLY_KIND ->
                    cloning.onMessage(node, message);
            default -> {
                if (!cloning.isPending()) { // rule N1
                    replicas.onMessages(node, ByteBuffer.wrap(message));
                }
            }
        }
    }

    @Override
    public void onSuspected(int node) {
        monitors.heartbeats().onGone(node);
        replicas.onNodeGone(node); // a false suspicion is harmless: elections start with a pre-vote
    }

    @Override
    public void onGone(int node, long incarnation) {
        manager.onGone(node, incarnation);
    }

    // ---- Calls from the local node

    @Override
    public @Nullable Failure offer(AppendRequest request) {
        MembershipSnapshot nodes = manager.nodes();
        if (nodes.fence() != null) {
            return new Failure.NoLeader(partitioning.partitionOf(request.partitionKey()));
        }
        Capability needed = neededBy(request);
        if (needed != null && nodes.protocol() < Protocol.OWN.newest()) {
            // Check every node, so that the result does not depend on which node leads.
            for (ClusterStatus.Member node : nodes.members()) {
                if (node.takesPart() && !node.release().has(needed)) {
                    return new Failure.InvalidArgument(
                            node.release().refusalOf(needed, node.index()));
                }
            }
        }
        Failure failure = router.offer(request);
        if (failure instanceof Failure.MailboxFull(int bucketId)) {
            store.buckets().get(bucketId).backPressure().increment(Cause.ROUTER_QUEUE);
        }
        return failure;
    }

    @Override
    public void startHealing(Duration recheck, Consumer<String> onCorruption) {
        healing.start(recheck, onCorruption);
    }

    @Override
    public CloneService cloning() {
        return cloning;
    }

    @Override
    public DeadlineService deadlines() {
        return deadlines;
    }

    @Override
    public @Nullable Failure requestFeature(String feature) {
        return manager.refusalOf(feature, /* partitionId= */ 0);
    }

    @Override
    public KeyRule keyRule() {
        return manager.isBlank() ? KeyRule.UNKNOWN : store.keyRule();
    }

    @Override
    public List<NodeErasures> erasures(@Nullable StreamId streamId) {
        return erasures.on(
                manager.nodes().members().stream().map(ClusterStatus.Member::index).toList(),
                streamId);
    }

    @Override
    public void findLatestEnd(int partitionId, LatestEnd receiver) {
        readIndex.find(partitionId, receiver);
    }

    @Override
    public void showEverywhere(int partitionId, long end) {
        barrier.showOn(
                nodesThatAreUp().stream().filter(node -> node != options.nodeIndex()).toList(),
                partitionId,
                end);
    }

    @Override
    public void onShow(IntConsumer follower) {
        barrier.onShow(follower);
    }

    @Override
    public int queued(int bucketId) {
        return replicas.queued(bucketId);
    }

    @Override
    public TopologyAdmin topology() {
        return manager.admin();
    }

    @Override
    public void resize(int nodeCount) throws IOException {
        manager.resize(nodeCount);
    }

    @Override
    public ConsistentSnapshot cut() throws IOException {
        return cut(/* skipsLeaderless= */ false);
    }

    @Internal
    @Override
    public ConsistentSnapshot cutOfAvailable() throws IOException {
        return cut(/* skipsLeaderless= */ true);
    }

    private ConsistentSnapshot cut(boolean skipsLeaderless) throws IOException {
        MembershipSnapshot nodes = manager.nodes();
        UUID cluster = nodes.clusterId();
        if (cluster == null) {
            throw new IOException(
                    "the cluster has not formed yet: start all of its nodes before you back it up");
        }
        SnapshotCoordinator.PartitionEnds found =
                nodes.protocol() < Protocol.WITH_CUTS
                        ? snapshots.findOneByOne(skipsLeaderless)
                        : snapshots.find(skipsLeaderless);
        return new ConsistentSnapshot(
                MetaFile.storeIdOfCluster(cluster),
                segmentSizeBytes,
                store.features(),
                found.ends(),
                found.areOfOneInstant());
    }

    @Override
    public List<RecoveryOutcome> recoverPartitions(RecoveryRequest request) throws IOException {
        return recovery.run(request, clusterStatus());
    }

    @Override
    public void onRewind(RecoveryRequest.RewindReceiver receiver) {
        recovery.onRewind(receiver);
    }

    @Override
    public @Nullable Fence fence() {
        return manager.nodes().fence();
    }

    @Override
    public Connectivity connectivity() {
        return monitors.connectivity();
    }

    @Override
    public Availability availability() {
        return availability;
    }

    @Override
    public ClusterStatus clusterStatus() {
        MembershipSnapshot nodes = manager.nodes();
        List<ClusterStatus.Partition> partitions = new ArrayList<>();
        for (int id = 0; id < partitioning.partitionCount(); id++) {
            PartitionView view = known.viewOf(id);
            Placement placement = nodes.placement();
            List<Integer> wantedNodes = placement == null ? List.of() : placement.replicasOf(id);
            boolean isForHere = wantedNodes.contains(options.nodeIndex());
            partitions.add(
                    new ClusterStatus.Partition(
                            id,
                            quorums.leaderOf(id, nodes.running()),
                            view.term(),
                            view.confirmedIndex(),
                            isForHere || known.isHere(id) ? view.lastIndex() : -1,
                            known.voterNodesOf(view),
                            wantedNodes,
                            view.leaderChanges()));
        }
        return new ClusterStatus(
                options.nodeIndex(),
                nodes.nodeCount(),
                nodes.replicationFactor(),
                nodes.missing(),
                nodes.members(),
                partitions,
                manager.conflicts());
    }

    @Override
    public int guaranteedReplicas() {
        MembershipSnapshot nodes = manager.nodes();
        int replicas = Integer.MAX_VALUE;
        for (int id = 0; id < partitioning.partitionCount(); id++) {
            replicas = Math.min(replicas, nodes.guaranteedReplicas(known.viewOf(id)));
        }
        return replicas;
    }

    @Override
    public int leaderElsewhere(int partitionId) {
        int leader = known.leaderOf(partitionId);
        return leader == options.nodeIndex() ? PartitionTable.NOBODY : leader;
    }

    /** Returns why replication is stalled; empty if it is not, or if all nodes' disks are full. */
    @Override
    public String stall() {
        if (!manager.nodes().isRoomAnywhere()) {
            return "";
        }
        return IntStream.range(0, partitioning.bucketCount())
                .mapToObj(id -> {
                    String stall = replicas.stallOf(id, options.patience());
                    return stall == null
                            ? ""
                            : "bucket %d cannot store new events: %s".formatted(id, stall);
                })
                .filter(reason -> !reason.isEmpty())
                .findFirst()
                .orElse("");
    }

    @Override
    public void onOtherLayout(Consumer<Hello.Layout> listener) {
        manager.onOtherLayout(listener);
    }

    @Override
    public void runDueWork() {
        replicas.agents().forEach(ReplicaAgent::runDueWork);
    }

    @Override
    public void letOthersLead() {
        try {
            for (CountDownLatch handedOver :
                    replicas.agents().stream().map(ReplicaAgent::letOthersLead).toList()) {
                handedOver.await();
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    /** Transfers leaderships first, so that other nodes need not wait for an election timeout. */
    @Override
    public void close() {
        cloning.close();
        healing.close();
        replicas.agents().forEach(agent -> agent.close());
        threads.join();
        deadlines.close();
        router.close();
        readIndex.close();
        remote.close();
        manager.close();
        transport.close();
    }
}
