package io.sierra.cluster.manager;

import io.sierra.cluster.config.ClusterOptions;
import io.sierra.cluster.consistency.CommitVisibilityWaiter;
import io.sierra.cluster.consistency.ReadIndexClient;
import io.sierra.cluster.erasure.ClusterErasureReporter;
import io.sierra.cluster.health.NodeHealthMonitor;
import io.sierra.cluster.health.PartitionStateScanner;
import io.sierra.cluster.health.ReplicationLagTracker;
import io.sierra.cluster.membership.ClusterSize;
import io.sierra.cluster.membership.ClusterSize.Wanted;
import io.sierra.cluster.membership.Handshake;
import io.sierra.cluster.membership.LostDisks;
import io.sierra.cluster.membership.Membership;
import io.sierra.cluster.membership.NodeIdentity;
import io.sierra.cluster.membership.ProtocolVersionRange;
import io.sierra.cluster.membership.ReplicaFaultReport;
import io.sierra.cluster.membership.ReplicaPlacement;
import io.sierra.cluster.membership.ResizeRequest;
import io.sierra.cluster.membership.StorageFeatureActivator;
import io.sierra.cluster.membership.TopologyAdmin;
import io.sierra.cluster.membership.TopologyAgreement;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.remote.PartitionMetadataCache;
import io.sierra.cluster.remote.RemoteReadManager;
import io.sierra.cluster.remote.ReplicaCleaner;
import io.sierra.cluster.replica.ReplicaManager;
import io.sierra.cluster.replica.ReplicaStateTable;
import io.sierra.cluster.routing.AppendRouter;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.transport.PeerTransport;
import io.sierra.protocol.id.Partitioning;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.concurrent.PerThreadBatch;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.meta.StoreLineage;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages a node's cluster membership: founds or joins the cluster, adopts what the nodes agree on,
 * sets the target voters of partitions, and drives the timers of the other components. {@link
 * HandshakeExchange} and {@link PeerAdmissionController} handle the individual nodes, and {@link
 * ResizeCoordinator} handles changes of the node count.
 *
 * <p>The {@link ClusterThread} owns the membership. Other threads submit tasks to that thread, and
 * read a snapshot through {@link #nodes}.
 */
public final class ClusterManager {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterManager.class);

    /** How long a moved partition is kept. Tests of former replicas set the property. */
    private final Duration cleanupDelay =
            Duration.ofMillis(Long.getLong("sierra.cleanupDelayMillis", 10_000));

    private static final long TICK_MILLIS = 50;
    private static final int TICKS_PER_RECONCILE = 4;

    /** Interval at which old metadata expires and removed replicas are saved. */
    private static final int TICKS_PER_REVIEW = 20;

    /** Interval at which all partition metadata is resent, because messages can be lost. */
    private static final int TICKS_PER_METADATA = 40;

    /** Ticks after a node joins during which metadata is resent often, in case it is not ready. */
    private static final int TICKS_AFTER_JOIN = 20;

    /** Interval at which free disk space is announced and target voters are recomputed. */
    private static final int TICKS_PER_HELLO = 200;

    /** Interval at which tombstones are fetched for former replicas. */
    private static final int TICKS_PER_ERASURES = 100;

    /** Delay that batches partition metadata for nodes without a replica. */
    private static final long BROADCAST_DELAY_MILLIS = 2;

    private final ClusterOptions options;
    private final StoreEngine store;
    private final Device device;
    private final Partitioning partitioning;
    private final PeerTransport transport;
    private final ReplicaStateTable table;
    private final RemoteReadManager remote;
    private final PartitionMetadataCache known;
    private final ReplicaManager replicas;
    private final PeerHealthMonitors monitors;
    private final Components components;
    private final TopologyAgreement topology;
    private final Membership membership;
    private final StorageFeatureActivator features;
    private final ProtocolVersionAgreement protocols;
    private final ReplicaCleaner cleaner;
    private final PartitionStateScanner partitions;
    private final HandshakeExchange handshakes;
    private final PeerAdmissionController admission;
    private final MembershipReporter reporter;
    private final ClusterAdmin admin;
    private final ResizeCoordinator resizes;
    private final RestoreCoordinator restore;
    private final PeerProcessRegistry processes;
    private final NodeRuntime runtime;
    private final long startedAtNanos;
    private final ClusterThread thread;

    /** Whether the store had no events at startup. */
    private final boolean isEmpty;

    /** Whether {@link #broadcastUrgent} is scheduled; bucket threads check after each batch. */
    private final AtomicBoolean isBroadcastDue = new AtomicBoolean();

    @Published private volatile MembershipView nodes;

    private final TargetVotersUpdater targets;
    private Map<Integer, Long> fullNodes = Map.of();
    private int ticks;

    /** Tick until which all partition metadata is resent at short intervals. */
    private int metadataUntil;

    /** Tick at which the protocol agreement was last sent. */
    private int protocolSentAt = -1;

    private long metadataDueNanos;

    /** The partitions whose local replicas cannot store entries. */
    private Set<Integer> offline = Set.of();

    private Consumer<Handshake.Layout> onOtherLayout = _ -> {};

    /** The components that need timer ticks or membership changes. */
    public record Components(
            PeerTransport transport,
            ReplicaStateTable table,
            RemoteReadManager remote,
            ReplicaManager replicas,
            AppendRouter router,
            CommitVisibilityWaiter visibility,
            ReadIndexClient readIndex,
            OfflineReplicaPoller offlineReplicas,
            ClusterErasureReporter erasures,
            NodeAvailabilityMonitor availability,
            PeerHealthMonitors monitors,
            QuorumTracker quorums) {}

    /** Restores the persisted membership state. The thread starts with the first task. */
    public ClusterManager(
            ClusterOptions options,
            String zone,
            NodeIdentity identity,
            StoreEngine store,
            Device device,
            Handshake.Layout layout,
            Components components,
            NodeRuntime runtime)
            throws IOException {
        this.runtime = runtime;
        this.thread = runtime.thread();
        this.startedAtNanos = runtime.nanoTime();
        this.metadataDueNanos = startedAtNanos;
        this.options = options;
        this.store = store;
        this.device = device;
        this.partitioning = store.partitioning();
        this.transport = components.transport;
        this.table = components.table;
        this.remote = components.remote;
        this.known = remote.metadataCache();
        this.replicas = components.replicas;
        this.monitors = components.monitors;
        this.components = components;
        this.isEmpty = store.buckets().stream().allMatch(Bucket::isEmpty);

        // What the nodes have agreed on
        this.membership = restoreMembership(identity, layout);
        this.targets =
                new TargetVotersUpdater(
                        partitioning.partitionCount(),
                        membership,
                        table,
                        replicas::setTargetVoters);
        this.protocols = new ProtocolVersionAgreement(device);
        this.features = newFeatureActivator(membership);
        this.topology = new TopologyAgreement(membership, device, zone, features::enable);

        // Tracking of partitions and peers
        this.partitions =
                new PartitionStateScanner(
                        options.nodeIndex(),
                        partitioning.partitionCount(),
                        table,
                        known,
                        monitors.lags(),
                        startedAtNanos);
        this.handshakes = newHandshakes(layout, membership, topology);
        this.processes =
                new PeerProcessRegistry(
                        membership,
                        components.quorums::votesOf,
                        monitors.heartbeats(),
                        runtime.nanoClock());
        this.admission =
                new PeerAdmissionController(
                        membership,
                        processes,
                        components.quorums,
                        replicas,
                        /* isRecovered= */ ClusterSize.isStored(device),
                        this::onAdmissionChanged);

        // Status and administration
        this.reporter =
                new MembershipReporter(
                        options.nodeIndex(),
                        membership,
                        topology,
                        handshakes,
                        admission,
                        monitors.clocks(),
                        monitors.lags());
        this.admin = newAdmin(membership, topology);
        this.resizes = new ResizeCoordinator(options, device, membership, targets, handshakes);
        this.restore =
                new RestoreCoordinator(
                        store.restoreState(), membership, table, known, targets, handshakes);

        // The initial state
        applyStoredState(identity);
        handshakes.announce();
        updateAdmission();
        this.nodes = snapshotNodes();
        known.removedReplicas().load(device, identity.clusterId());
        known.setAssignmentPredicate(this::isAssigned);
        this.cleaner = new ReplicaCleaner(store, device, known, replicas, cleanupDelay);
    }

    private Membership restoreMembership(NodeIdentity identity, Handshake.Layout layout)
            throws IOException {
        ResizeRequest resize = ResizeRequest.read(device, identity);
        Wanted wanted = ResizeCoordinator.wantedAfter(resize, options);
        return new Membership(
                identity,
                layout,
                ClusterSize.read(device, identity, wanted),
                resize,
                wanted,
                isEmpty);
    }

    private StorageFeatureActivator newFeatureActivator(Membership membership) {
        // Use half the append timeout, so that a waiting append still has time to commit.
        return new StorageFeatureActivator(
                membership,
                store,
                device,
                monitors.heartbeats()::isReachable,
                this::announceFeatures,
                options.patience().dividedBy(2),
                runtime.nanoClock());
    }

    private HandshakeExchange newHandshakes(
            Handshake.Layout layout, Membership membership, TopologyAgreement topology)
            throws IOException {
        return new HandshakeExchange(
                options,
                layout,
                isEmpty,
                device,
                store.restoreState(),
                membership,
                topology,
                replicas,
                transport,
                runtime.clock().millis());
    }

    private ClusterAdmin newAdmin(Membership membership, TopologyAgreement topology) {
        return new ClusterAdmin(
                options,
                partitioning.partitionCount(),
                thread,
                membership,
                topology,
                known,
                this::membershipView,
                this::reconcile);
    }

    private void applyStoredState(NodeIdentity identity) throws IOException {
        membership.addLostDisks(LostDisks.read(device));
        if (membership.topology().hasEverUsedCells()) {
            store.addFeature(
                    FormatFeatures.CELLS); // a repair may have rebuilt meta.json without it
        }
        if (identity.clusterId() != null || !isEmpty) {
            features.publishStoreFeatures();
        }
        resizes.logIgnoredNodeCount();
    }

    private boolean isAssigned(int partitionId) {
        ReplicaPlacement placement = nodes.placement();
        return placement == null || placement.replicasOf(partitionId).contains(options.nodeIndex());
    }

    /** Resumes an interrupted bootstrap of the partitions. Call before the transport starts. */
    public void resumeBootstrap() {
        if (membership.identity().isFounding()) {
            replicas.bootstrap(serveFrom());
        }
    }

    public void startTicks() {
        thread.scheduleWithFixedDelay(this::onTick, TICK_MILLIS);
    }

    // ---- Callable from any thread

    public MembershipView membershipView() {
        return nodes;
    }

    /** Returns null if the node has not joined a cluster. */
    public @Nullable StoreLineage lineage() {
        return nodes.clusterId() == null ? null : handshakes.lineage();
    }

    public boolean isDrill() {
        return handshakes.isDrill();
    }

    /** Returns true if the node has no events and has not joined a cluster. */
    public boolean isEmptyAndUnjoined() {
        return isEmpty && nodes.clusterId() == null;
    }

    /** See {@link PeerAdmissionController#isAdmitted}. */
    public boolean isAdmitted(int node, long incarnation) {
        return admission.isAdmitted(node, incarnation);
    }

    /** See {@link StorageFeatureActivator#request}. */
    public boolean requestFeature(String feature) {
        return features.request(feature);
    }

    public List<ClusterStatus.Conflict> conflicts() {
        return partitions.currentConflicts();
    }

    /** Returns true if every node has confirmed a protocol version. Thread-safe. */
    public boolean isProtocolConfirmed(int protocol) {
        return protocols.includes(protocol);
    }

    public void onProtocolAgreement(byte[] message) {
        thread.execute(() -> protocols.onMessage(message));
    }

    /** Enables a store feature for a record. A bucket thread blocks here once per feature. */
    public void enableFeature(String feature) throws IOException {
        var _ =
                thread.call(() -> {
                    features.enable(feature);
                    return feature;
                });
    }

    public TopologyAdmin admin() {
        return admin;
    }

    public void resize(int nodeCount) throws IOException {
        var _ =
                thread.call(() -> {
                    admin.checkResize(nodeCount);
                    ResizeRequest resize = resizes.request(nodeCount);
                    reconcile();
                    return resize;
                });
    }

    /** Rejects the nodes that run on lost disks, and returns once the decision is durable. */
    void reject(LostDisks disks) throws IOException {
        var _ =
                thread.call(() -> {
                    addLostDisks(disks);
                    return disks;
                });
    }

    /** Adopts the lost disks that another node has announced. */
    void onLostDisks(LostDisks disks) {
        thread.execute(() -> {
            try {
                if (!membership.lostDisks().members().containsAll(disks.members())) {
                    addLostDisks(disks);
                }
            } catch (IOException e) {
                LOG.error(
                        "failed to save the list of lost disks; the other nodes resend the list"
                                + " after a restart",
                        e);
            }
        });
    }

    public void setLayoutMismatchListener(Consumer<Handshake.Layout> listener) {
        thread.execute(() -> onOtherLayout = listener);
    }

    public void onHandshake(int node, long incarnation, byte[] hello) {
        thread.execute(() -> {
            try {
                Handshake decoded = Handshake.decode(hello);
                processes.onHello(
                        node,
                        incarnation,
                        hello,
                        decoded,
                        TopologyAgreement.decodeHealthReport(hello));
                link(node, incarnation);
                reconcileMembership();
            } catch (IOException e) {
                LOG.warn("cannot decode the handshake of node {}: {}", node, e.toString());
            }
        });
    }

    public void onNodeDown(int node, long incarnation) {
        thread.execute(() -> {
            processes.onGone(node, incarnation);
            link(node, /* renewed= */ 0);
        });
    }

    /** Schedules a metadata broadcast if a node without a replica is waiting for a change. */
    public void broadcastIfUrgent() {
        if (!isBroadcastDue.get()
                && remote.broadcaster().isUrgent()
                && isBroadcastDue.compareAndSet(false, true)
                && !thread.schedule(this::broadcastUrgent, BROADCAST_DELAY_MILLIS)) {
            LOG.debug("skipping a metadata broadcast: this node is shutting down");
        }
    }

    /** Handles a leader's report that this node's disk has lost acknowledged data. */
    public void onDataLossReported(long incarnation) {
        thread.execute(() -> beginIncarnationAfter(incarnation));
    }

    public void close() {
        thread.close();
    }

    // ---- Ticks

    private void onTick() {
        try {
            long now = runtime.nanoTime();
            components.router.onTick(now);
            components.visibility.onTick(now);
            components.readIndex.onTick(now);
            components.offlineReplicas.onTick();
            sendPeriodicMessages(now);
            ticks++;
            if (ticks % TICKS_PER_REVIEW == 0) {
                handshakes.announceIfChanged();
                known.expireStaleMetadata(now);
                known.removedReplicas().save(device, nodes.clusterId());
                if (admission.fence() == null) {
                    cleaner.startDueRemovals(now, membership.identity(), nodes.placement());
                }
            }
            if (ticks % TICKS_PER_RECONCILE == 0) {
                checkCluster(now);
            }
            if (ticks % TICKS_PER_METADATA == 0
                    && replicas.isAnyBucketStalled(options.patience())) {
                // also poll partitions that a full disk has stalled
                IntStream.range(0, partitioning.partitionCount())
                        .filter(id -> isStalled(id))
                        .forEach(id -> components.readIndex.requestReadIndex(id, (_, _) -> {}));
            }
            if (ticks % TICKS_PER_ERASURES == 0
                    || (ticks % TICKS_PER_RECONCILE == 0 && ticks < metadataUntil)) {
                components.erasures.fetchTombstonesForFormerReplicas();
            }
            if (ticks % TICKS_PER_HELLO == 0) {
                if (!monitors.health().allowsDormancy()) {
                    targets.invalidate();
                }
                handshakes.announce();
            }
        } catch (RuntimeException e) {
            LOG.error("the periodic cluster check failed", e); // rethrowing would cancel the timer
        }
    }

    /** Sends heartbeats and metadata, in one frame for each node. */
    private void sendPeriodicMessages(long now) {
        var _ = PerThreadBatch.begin();
        try {
            boolean hasSentHeartbeats = monitors.heartbeats().onTick(now, membership.knownNodes());
            monitors.userList().onTick();
            // By the clock, because metadata expires even if the ticks are late.
            if (now - metadataDueNanos >= 0
                    || (ticks % TICKS_PER_RECONCILE == 0 && ticks < metadataUntil)) {
                metadataDueNanos =
                        now + TimeUnit.MILLISECONDS.toNanos(TICKS_PER_METADATA * TICK_MILLIS);
                remote.broadcaster().broadcastAll();
            } else if (hasSentHeartbeats) {
                remote.broadcaster().broadcastChanges();
            } else {
                remote.broadcaster().broadcastUrgent();
            }
        } finally {
            PerThreadBatch.end();
        }
    }

    /** Runs the periodic checks, which visit the partitions only if something may have changed. */
    private void checkCluster(long now) {
        monitors.health()
                .onTick(
                        now,
                        partitions.voters(),
                        components.availability.areAllLeadersReachable()
                                && offline.isEmpty()
                                && !replicas.isAnyBucketStalled(NodeHealthMonitor.STALL_TIMEOUT),
                        replicas.isOverloaded());

        boolean isPolling = components.offlineReplicas.review(now, nodes.running());
        boolean isSteady = !partitions.scanIfChanged(now) && !isPolling;
        components.quorums.onTick(now);
        offline = offlinePartitions();
        processes.contested().forEach(node -> link(node, /* renewed= */ 0));
        reconcileMembership();
        targets.update();
        components.availability.onTick(now, nodes, isSteady);

        // Diverged partitions are read remotely, so polling is the only way to see new events.
        partitions
                .lastScanConflicts()
                .forEach(found ->
                        components.readIndex.requestReadIndex(found.partition(), (_, _) -> {}));
    }

    private Set<Integer> offlinePartitions() {
        Set<Integer> found = new TreeSet<>();
        for (int id = 0; id < partitioning.partitionCount(); id++) {
            if (store.failureOf(id) != null || isStalled(id) || known.hasDiverged(id)) {
                found.add(id);
            }
        }
        return found;
    }

    private boolean isStalled(int partitionId) {
        return replicas.stallReason(partitioning.bucketOf(partitionId), options.patience()) != null;
    }

    private void broadcastUrgent() {
        isBroadcastDue.set(false);
        remote.broadcaster().broadcastUrgent();
    }

    // ---- Membership

    /** Returns the voters needed before clients are served; 0 if the store already has data. */
    private int serveFrom() {
        return isEmpty ? membership.targetSize().replicationFactor() : 0;
    }

    /**
     * Passes the process that now represents a node to the membership and the transport.
     *
     * @param renewed the process whose handshake has changed; 0 if none
     */
    private void link(int node, long renewed) {
        PeerProcess before = processes.chosen(node);
        PeerProcess next = node == options.nodeIndex() ? null : processes.choose(node);
        if (before != null && (next == null || next.id() != before.id())) {
            handleNodeDown(node, before.id());
        }
        if (next != null && (before == null || next.id() != before.id() || next.id() == renewed)) {
            transport.selectIncarnation(node, next.id());
            try {
                handleHandshake(node, next.id(), topology.decodeHandshake(node, next.handshake()));
            } catch (IOException e) {
                throw new UncheckedIOException(e); // the handshake has been decoded before
            }
        }
    }

    private void handleNodeDown(int node, long incarnation) {
        LOG.info("node {} left the cluster", node);
        membership.onNodeDown(node, incarnation);
        admission.admit(node);
        targets.invalidate();
        monitors.lags().setLag(node, ReplicationLagTracker.UNKNOWN);
        monitors.heartbeats().onDisconnected(node);
        replicas.onNodeDown(node);
        components.router.onNodeDown(node);
    }

    private void handleHandshake(int node, long incarnation, Handshake hello) {
        boolean isNew = !membership.isUp(node);
        if (isNew || hello.affectsPlacement(membership.handshakeOf(node))) {
            targets.invalidate();
        }
        boolean isCompatible = handshakes.onHello(node, incarnation, hello);
        if (handshakes.adoptMarksOf(node, hello)) {
            admission.admitAll();
        }
        admission.admit(node);
        Wanted wanted = membership.targetSize();
        boolean knowsSameResize = hello.resize().equals(membership.resizeRequest());
        if (isNew && isCompatible && knowsSameResize && !hello.wanted().equals(wanted)) {
            LOG.info(
                    "node {} has {}, but this node has {}: partitions will not be rebalanced until"
                            + " all nodes have the same settings",
                    node,
                    hello.wanted(),
                    wanted);
        }
    }

    private void announceFeatures() {
        admission.admitAll();
        handshakes.announce();
    }

    private void updateAdmission() {
        List<ReplicaFaultReport> corruption =
                ReplicaFaultReport.summarize(options.nodeIndex(), store.healingStatus());
        handshakes.setReport(admission.update(handshakes.own(), offline, corruption));
    }

    private void onAdmissionChanged(int node, boolean isAdmitted) {
        remote.onNodeStatusChanged(node, isAdmitted);
        targets.invalidate();
        metadataUntil = ticks + TICKS_AFTER_JOIN;
    }

    private void addLostDisks(LostDisks disks) throws IOException {
        membership.addLostDisks(disks);
        admission.admitAll();
        targets.invalidate();
        reconcile();
        membership.lostDisks().write(device);
    }

    /** Informs a rejected node at once, and the members at the interval of metadata. */
    private void announceLostDisks() {
        LostDisks disks = membership.lostDisks();
        if (disks.members().isEmpty()) {
            return;
        }
        for (int node : membership.knownNodes()) {
            Handshake hello = Objects.requireNonNull(membership.handshakeOf(node));
            if (ticks % TICKS_PER_METADATA == 0 || disks.contains(node, hello.incarnation())) {
                var _ =
                        transport.send(
                                node,
                                new RecoveryMessage(0, new RecoveryMessage.Announce(disks))
                                        .encode());
            }
        }
    }

    private void reconcile() {
        partitions.scan();
        reconcileMembership();
        targets.update();
    }

    /** Founds or joins the cluster when possible, and adopts what the nodes have agreed on. */
    private void reconcileMembership() {
        UUID joined = processes.clusterToJoin();
        if (joined != null) {
            changeIdentity(membership.identity().withCluster(joined, /* founding= */ false));
        }
        updateAdmission();
        announceLostDisks();
        switch (admission.fence() == null ? membership.nextBootstrapStep() : Membership.Step.NONE) {
            case NONE -> {}
            case BEGIN_WITH_DATA, BEGIN_EMPTY -> {
                changeIdentity(
                        membership
                                .identity()
                                .withCluster(runtime.randomUuid(), /* founding= */ true));
                replicas.bootstrap(serveFrom());
            }
        }
        Handshake.Layout other = membership.layoutToAdopt();
        if (other != null) {
            onOtherLayout.accept(other);
        }
        restore.update();
        resizes.adoptLatestRequest();
        if (topology.adoptLatestTopology()) {
            targets.invalidate();
            handshakes.announce();
        }
        resizes.adoptLatestSize();
        features.syncFeatures();
        agreeOnProtocol();

        updateFullNodes();
        ReplicaPlacement before = nodes.placement();
        nodes = snapshotNodes();
        if (nodes.placement() != before) {
            known.setAssignmentPredicate(this::isAssigned);
        }
        endFounding();
    }

    private void agreeOnProtocol() {
        UUID clusterId = membership.identity().clusterId();
        if (clusterId == null) {
            return;
        }
        Map<Integer, Integer> live =
                new HashMap<>(Map.of(options.nodeIndex(), ProtocolVersionRange.OWN.newest()));
        for (int node : membership.knownNodes()) {
            Handshake hello = membership.handshakeOf(node);
            if (hello != null && membership.isUp(node) && membership.isMember(node)) {
                live.put(node, hello.protocol().newest());
            }
        }
        Set<Integer> required = new TreeSet<>(partitions.voters());
        // Until the voters or the size are known, every configured node may be a voter.
        int count = membership.size().nodeCount();
        membership
                .topology()
                .nodesForClusterSize(
                        count == 0 && partitions.voters().isEmpty()
                                ? membership.targetSize().nodeCount()
                                : count)
                .forEach(required::add);
        protocols.update(clusterId, live, required);
        if (ticks != protocolSentAt && (ticks < metadataUntil || ticks % TICKS_PER_METADATA == 0)) {
            protocolSentAt = ticks;
            for (int node : live.keySet()) {
                if (node != options.nodeIndex()) {
                    var _ = transport.send(node, protocols.message());
                }
            }
        }
    }

    /** Propagates which disks are full, so that leadership moves to nodes with free space. */
    private void updateFullNodes() {
        if (handshakes.own().room().isFull() != replicas.isAnyBucketReadOnly()) {
            handshakes.announce();
        }
        Map<Integer, Long> full = membership.freeBytesOfFullNodes(handshakes.own().room());
        if (!full.equals(fullNodes)) {
            fullNodes = full;
            replicas.setDiskFullNodes(full);
        }
    }

    private void changeIdentity(NodeIdentity identity) {
        try {
            UUID cluster = identity.clusterId();
            if (membership.identity().clusterId() == null && cluster != null) {
                // Without this file, ClusterSize.read would assume the configured size.
                membership.size().write(device);
                ResizeRequest.delete(device);
                if (identity.isFounding()) {
                    handshakes.beginLineageOf(cluster);
                } else {
                    handshakes.takeMarksOf(cluster);
                }
                if (isEmpty) {
                    store.setFeatures(membership.featuresRequiredToJoin(cluster));
                }
                features.publishStoreFeatures();
            }
            identity.write(device);
        } catch (IOException e) {
            LOG.error(
                    "failed to save the cluster ID of this node: check that the data directory is"
                            + " writable and has free space",
                    e);
            return;
        }
        membership.setIdentity(identity);
        nodes = snapshotNodes();
        targets.invalidate();
        LOG.info("this node belongs to cluster {}", identity.clusterId());
        admission.admitAll();
        handshakes.announce();
    }

    /** Marks the cluster as founded once all partitions are bootstrapped, so none is redone. */
    private void endFounding() {
        NodeIdentity identity = membership.identity();
        if (identity.isFounding() && isBootstrapped()) {
            changeIdentity(
                    new NodeIdentity(
                            identity.nodeIndex(),
                            identity.incarnation(),
                            identity.clusterId(),
                            false));
        }
    }

    /**
     * Starts a new incarnation after a leader has detected data loss on this disk: the machine was
     * restored from a snapshot, or the disk lost synced writes (rule A8).
     */
    private void beginIncarnationAfter(long incarnation) {
        NodeIdentity identity = membership.identity();
        if (identity.incarnation() != incarnation) {
            return; // the new incarnation has already started
        }
        long next = runtime.randomLong();
        changeIdentity(
                new NodeIdentity(
                        identity.nodeIndex(), next, identity.clusterId(), identity.isFounding()));
        if (membership.identity().incarnation() == next) {
            LOG.warn(
                    "the data directory of this node is an old copy or has lost synced writes. The"
                        + " node rejoins as a new member and replicates the missing data from the"
                        + " other nodes");
            Member self = new Member(identity.nodeIndex(), next);
            remote.beginIncarnation(self);
            replicas.beginIncarnation(self);
        }
    }

    private boolean isBootstrapped() {
        NodeIdentity identity = membership.identity();
        Member self = new Member(identity.nodeIndex(), identity.incarnation());
        return IntStream.range(0, partitioning.partitionCount())
                .allMatch(id -> table.replicaStateOf(id).isBootstrappedBy(self));
    }

    private MembershipView snapshotNodes() {
        return reporter.snapshot(partitions.voters(), fullNodes.keySet());
    }
}
