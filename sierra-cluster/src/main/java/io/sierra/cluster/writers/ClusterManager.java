package io.sierra.cluster.writers;

import io.sierra.cluster.ClusterOptions;
import io.sierra.cluster.ClusterStatus;
import io.sierra.cluster.membership.Capability;
import io.sierra.cluster.membership.ClusterSize;
import io.sierra.cluster.membership.ClusterSize.Wanted;
import io.sierra.cluster.membership.FeatureAgreement;
import io.sierra.cluster.membership.Hello;
import io.sierra.cluster.membership.Identity;
import io.sierra.cluster.membership.Membership;
import io.sierra.cluster.membership.Placement;
import io.sierra.cluster.membership.Protocol;
import io.sierra.cluster.membership.Release;
import io.sierra.cluster.membership.Resize;
import io.sierra.cluster.membership.internal.LostDisks;
import io.sierra.cluster.membership.internal.Topology;
import io.sierra.cluster.membership.internal.TopologyAdmin;
import io.sierra.cluster.membership.internal.TopologyAgreement;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.Terms;
import io.sierra.cluster.partition.internal.Fence;
import io.sierra.cluster.remote.KnownPartitions;
import io.sierra.cluster.remote.RemotePartitions;
import io.sierra.cluster.remote.ReplicaCleaner;
import io.sierra.cluster.replica.PartitionTable;
import io.sierra.cluster.replica.PartitionView;
import io.sierra.cluster.replica.Replicas;
import io.sierra.cluster.routing.AppendRouter;
import io.sierra.cluster.transport.PeerTransport;
import io.sierra.cluster.transport.SendRound;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.EventStore;
import io.sierra.storage.Features;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Manages a node's cluster membership: handles handshakes, founds or joins the cluster, sets the
 * target voters of partitions, and drives the timers of the other components.
 *
 * <p>One thread owns the membership. Other threads submit tasks to that thread, and read a snapshot
 * through {@link #nodes}.
 */
final class ClusterManager implements TopologyAdmin {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterManager.class);

    private static final long REMOVAL_TIMEOUT_SECONDS = 30;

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

    /** Interval at which tombstones are fetched for former replicas: one minute. */
    private static final int TICKS_PER_ERASURES = 1_200;

    /** Tick of the first tombstone fetch, by which time the other nodes are known. */
    private static final int FIRST_TICK_OF_ERASURES = 100;

    /** Delay that batches partition metadata for nodes without a replica. */
    private static final long BROADCAST_DELAY_MILLIS = 2;

    /** Limits the cost of visiting all partitions while they change constantly. */
    private static final long SCAN_PAUSE_NANOS_PER_PARTITION = 700_000;

    private static final long MAX_SCAN_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final ClusterOptions options;
    private final EventStore store;
    private final Device device;
    private final Partitioning partitioning;
    private final Hello.Layout layout;
    private final PeerTransport transport;
    private final PartitionTable table;
    private final RemotePartitions remote;
    private final KnownPartitions known;
    private final Replicas replicas;
    private final Components components;
    private final TopologyAgreement topology;
    private final Membership membership;
    private final FeatureAgreement features;
    private final ProtocolAgreement protocols;
    private final ReplicaCleaner cleaner;
    private final long startedAtNanos = System.nanoTime();
    private final long startedAtMillis = System.currentTimeMillis();
    private final ScheduledExecutorService thread =
            Executors.newSingleThreadScheduledExecutor(
                    Thread.ofPlatform().name("sierra-cluster").factory());

    /** Whether the store had no events at startup. */
    private final boolean isEmpty;

    /** See {@link FencingRules#of}. */
    private final boolean isRecovered;

    private @Nullable Fence fence;

    /** Whether {@link #broadcastChanges} is scheduled; bucket threads check after each batch. */
    private final AtomicBoolean isBroadcastDue = new AtomicBoolean();

    /** By node index, the incarnation whose messages are accepted; 0 if none. */
    @Published private final AtomicLongArray admitted = new AtomicLongArray(Terms.MAX_NODES);

    @Published private volatile MembershipSnapshot nodes;

    private final Map<Integer, String> refusals = new HashMap<>();
    private final TargetUpdater targets;
    private Map<Integer, Long> fullNodes = Map.of();
    private int ticks;

    /** The {@link KnownPartitions#version} at the last periodic scan. */
    private long checkedVersion = -1;

    private long checkAfterNanos = startedAtNanos;
    private boolean isLagging;
    private List<ClusterStatus.Conflict> diverged = List.of();

    /** Indexes of the nodes that are voters in at least one partition. */
    private SortedSet<Integer> allVoters = Collections.emptySortedSet();

    /** Whether idle leaders may use the longer heartbeat interval. */
    private boolean isQuiescent;

    /** Tick until which all partition metadata is resent at short intervals. */
    private int metadataUntil;

    private long metadataDueNanos = startedAtNanos;

    private Consumer<Hello.Layout> onOtherLayout = _ -> {};

    /** The handshake that this node announced last. */
    private Hello announced;

    /** The components that need timer ticks or membership changes. */
    record Components(
            PeerTransport transport,
            PartitionTable table,
            RemotePartitions remote,
            Replicas replicas,
            AppendRouter router,
            VisibilityWaiter visibility,
            ReadIndexClient readIndex,
            ClusterErasureReporter erasures,
            ClusterAvailability availability,
            HeartbeatMonitor heartbeats,
            NodeHealthMonitor health,
            ReplicationLagTracker lags,
            ClockSkewEstimator clocks) {}

    /** Restores the persisted membership state. The thread starts with the first task. */
    ClusterManager(
            ClusterOptions options,
            String zone,
            Identity identity,
            EventStore store,
            Device device,
            Hello.Layout layout,
            Components components)
            throws IOException {
        this.options = options;
        this.store = store;
        this.device = device;
        this.partitioning = store.partitioning();
        this.layout = layout;
        this.transport = components.transport;
        this.table = components.table;
        this.remote = components.remote;
        this.known = remote.known();
        this.replicas = components.replicas;
        this.components = components;
        this.isEmpty = store.buckets().stream().allMatch(Bucket::isEmpty);
        Resize resize = Resize.read(device, identity);
        Wanted wanted = wantedAfter(resize);
        this.membership =
                new Membership(
                        identity,
                        layout,
                        ClusterSize.read(device, identity, wanted),
                        resize,
                        wanted,
                        isEmpty);
        this.targets =
                new TargetUpdater(partitioning.partitionCount(), membership, table, replicas);
        this.protocols = new ProtocolAgreement(device);
        // Use half the append timeout, so that the error can name the unresponsive node.
        this.features =
                new FeatureAgreement(
                        membership,
                        store,
                        device,
                        new FeaturePeers(),
                        options.patience().dividedBy(2),
                        System::nanoTime);
        this.topology = new TopologyAgreement(membership, device, zone);
        this.isRecovered = ClusterSize.isStored(device);
        membership.onLostDisks(LostDisks.read(device));
        updateFence();
        if (identity.clusterId() != null || !isEmpty) {
            features.onStore();
        }
        if (wanted.nodeCount() != options.nodeCount()) {
            logResize(resize);
        }
        announce();
        this.nodes = snapshotNodes();
        known.removed().load(device, identity.clusterId());
        known.assignBy(this::isAssigned);
        this.cleaner = new ReplicaCleaner(store, device, known, replicas, cleanupDelay);
    }

    private boolean isAssigned(int partitionId) {
        Placement placement = nodes.placement();
        return placement == null || placement.replicasOf(partitionId).contains(options.nodeIndex());
    }

    /** Resumes an interrupted bootstrap of the partitions. Call before the transport starts. */
    void resumeFounding() {
        if (membership.identity().isFounding()) {
            replicas.bootstrap(serveFrom());
        }
    }

    void startTicks() {
        var _ =
                thread.scheduleWithFixedDelay(
                        this::onTick, TICK_MILLIS, TICK_MILLIS, TimeUnit.MILLISECONDS);
    }

    // ---- Callable from any thread

    MembershipSnapshot nodes() {
        return nodes;
    }

    /** Returns true if the node has no events and has not joined a cluster. */
    boolean isBlank() {
        return isEmpty && nodes.clusterId() == null;
    }

    /** Returns true if messages from this incarnation of a node are accepted. */
    boolean isAdmitted(int node, long incarnation) {
        return admitted.get(node) == incarnation;
    }

    /** See {@link FeatureAgreement#refusalOf}. */
    @Nullable Failure refusalOf(String feature, int partitionId) {
        return features.refusalOf(feature, partitionId);
    }

    /** Like {@link #refusalOf}, for a deadline. After startup, an append waits for handshakes. */
    @Nullable Failure refusalOfDeadline(int partitionId) {
        ProtocolAgreement.Refusal refusal = protocols.deadlineRefusal();
        if (refusal == null) {
            return null;
        }
        boolean isStarting =
                refusal.equals(ProtocolAgreement.NOT_JOINED)
                        || System.nanoTime() - startedAtNanos < options.patience().toNanos();
        return refusal.isUnconfirmed() && isStarting
                ? new Failure.NoLeader(partitionId)
                : new Failure.InvalidArgument(refusal.message());
    }

    int agreedProtocol() {
        return protocols.protocol();
    }

    void onProtocolAgreement(byte[] message) {
        execute(() -> protocols.onMessage(message));
    }

    List<ClusterStatus.Conflict> conflicts() {
        return IntStream.range(0, partitioning.partitionCount())
                .mapToObj(id -> table.viewOf(id).conflict())
                .filter(Objects::nonNull)
                .toList();
    }

    /**
     * Enables a store feature for a record that a leader has accepted; new records have already
     * passed {@link #refusalOf}. A bucket thread blocks here once per feature.
     */
    @Nullable Failure adoptFeature(String feature) throws IOException {
        if (feature.equals(Features.TAKEOVERS)) { // only the leader can detect a takeover
            return features.refusalOf(feature, /* partitionId= */ 0);
        }
        return call(() -> {
            features.agree(feature);
            return null;
        });
    }

    void resize(int nodeCount) throws IOException {
        var _ = call(() -> resizeNow(nodeCount));
    }

    @Override
    public Map<Integer, String> zones() {
        return nodes.zones();
    }

    @Override
    public Plan planResize(int nodeCount) throws IOException {
        return planOf(
                call(() -> {
                    checkResize(nodeCount);
                    return topology.planResize(new Wanted(nodeCount, options.copiesOn(nodeCount)));
                }));
    }

    @Override
    public Plan planRemoval(int node) throws IOException {
        return planOf(call(() -> topologyWithout(node)));
    }

    @Override
    public void remove(int node) throws IOException {
        Future<Boolean> isRemoved =
                call(() -> {
                    topology.apply(topologyWithout(node));
                    reconcile();
                    return topology.outcomeOfRemoval(node);
                });
        try {
            if (!isRemoved.get(REMOVAL_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                throw new IOException(
                        "node %d was not removed, because of a concurrent change of the cluster: repeat the command"
                                .formatted(node));
            }
        } catch (ExecutionException | TimeoutException e) {
            throw new IOException(
                    "the removal of node %d is not confirmed, but may still take effect: check `sierradb cluster status`"
                            .formatted(node),
                    e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }

    @Override
    public boolean isConfirmed(Capability capability) throws IOException {
        return call(() -> protocols.includes(capability));
    }

    private Plan planOf(Topology planned) {
        Placement placement = Placement.of(partitioning.partitionCount(), planned);
        return new Plan(
                planned.steps().getLast(),
                IntStream.range(0, partitioning.partitionCount())
                        .mapToObj(placement::replicasOf)
                        .toList());
    }

    /** Rejects the nodes that run on lost disks, and returns once the decision is durable. */
    void reject(LostDisks disks) throws IOException {
        var _ =
                call(() -> {
                    addLostDisks(disks);
                    return disks;
                });
    }

    /** Adopts the lost disks that another node has announced. */
    void onLostDisks(LostDisks disks) {
        execute(() -> {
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

    void onOtherLayout(Consumer<Hello.Layout> listener) {
        execute(() -> onOtherLayout = listener);
    }

    void onHello(int node, long incarnation, byte[] hello) {
        execute(() -> {
            try {
                handleHello(node, incarnation, topology.decode(node, hello));
            } catch (IOException e) {
                LOG.warn("cannot decode the handshake of node {}: {}", node, e.toString());
            }
        });
    }

    void onGone(int node, long incarnation) {
        execute(() -> {
            membership.onGone(node, incarnation);
            if (!membership.isUp(node)) {
                LOG.info("node {} left the cluster", node);
                targets.invalidate();
                components.lags.set(node, ReplicationLagTracker.UNKNOWN);
                components.heartbeats.onGone(node);
                replicas.onNodeGone(node);
                remote.onNode(node, /* isUp= */ false);
                components.router.onGone(node);
            }
        });
    }

    /** Schedules a metadata broadcast, so that nodes without a replica learn of new commits. */
    void onCommitted() {
        if (remote.broadcastsPromptly() && isBroadcastDue.compareAndSet(false, true)) {
            try {
                var _ =
                        thread.schedule(
                                this::broadcastChanges,
                                BROADCAST_DELAY_MILLIS,
                                TimeUnit.MILLISECONDS);
            } catch (RejectedExecutionException _) {
                LOG.debug("skipping a metadata broadcast: this node is shutting down");
            }
        }
    }

    /** Handles a leader's report that this node's disk has lost acknowledged data. */
    void onLostData(long incarnation) {
        execute(() -> beginIncarnationAfter(incarnation));
    }

    void close() {
        thread.shutdownNow();
    }

    private void execute(Runnable task) {
        try {
            thread.execute(task);
        } catch (RejectedExecutionException _) {
            LOG.debug("ignoring metadata from another node: this node is shutting down");
        }
    }

    /** Runs a task on the thread that owns the membership, and returns its result. */
    private <T extends @Nullable Object> T call(Callable<T> task) throws IOException {
        try {
            return thread.submit(task).get();
        } catch (ExecutionException e) {
            switch (e.getCause()) {
                case IOException cause -> throw new IOException(cause.getMessage(), cause);
                case IllegalArgumentException cause ->
                        throw new IllegalArgumentException(cause.getMessage(), cause);
                case null, default -> throw new IllegalStateException(e);
            }
        } catch (RejectedExecutionException e) {
            throw new IOException("the server is shutting down", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }

    // ---- Ticks

    private void onTick() {
        try {
            long now = System.nanoTime();
            components.router.onTick(now);
            components.visibility.onTick(now);
            components.readIndex.onTick(now);
            sendPeriodicMessages(now);
            ticks++;
            if (ticks % TICKS_PER_REVIEW == 0) {
                known.review(now);
                known.removed().save(device, nodes.clusterId());
                if (fence == null && nodes.protocol() >= ReplicaCleaner.FIRST_PROTOCOL) {
                    cleaner.review(now, membership.identity(), nodes.placement());
                }
            }
            if (ticks % TICKS_PER_RECONCILE == 0) {
                checkCluster(now);
            }
            if (ticks % TICKS_PER_METADATA == 0 && replicas.isAnyStalled(options.patience())) {
                // also poll partitions that a full disk has stalled
                IntStream.range(0, partitioning.partitionCount())
                        .filter(id -> isStalled(id))
                        .forEach(id -> components.readIndex.find(id, (_, _) -> {}));
            }
            if (ticks % TICKS_PER_ERASURES == FIRST_TICK_OF_ERASURES) {
                components.erasures.followLeftCopies();
            }
            if (ticks % TICKS_PER_HELLO == 0) {
                if (!components.health.allowsDormancy()) {
                    targets.invalidate();
                }
                announce();
            }
        } catch (RuntimeException e) {
            LOG.error("the periodic cluster check failed", e); // rethrowing would cancel the timer
        }
    }

    /** Sends heartbeats and metadata, in one frame for each node. */
    private void sendPeriodicMessages(long now) {
        var _ = SendRound.begin();
        try {
            components.heartbeats.onTick(now, membership.known(), isQuiescent);
            // By the clock, because metadata expires even if the ticks are late.
            if (now - metadataDueNanos >= 0
                    || (ticks % TICKS_PER_RECONCILE == 0 && ticks < metadataUntil)) {
                metadataDueNanos =
                        now + TimeUnit.MILLISECONDS.toNanos(TICKS_PER_METADATA * TICK_MILLIS);
                remote.tell(/* everything= */ true);
            } else {
                remote.broadcastDue(now);
            }
        } finally {
            SendRound.end();
        }
    }

    /** Runs the periodic checks, which visit the partitions only if something may have changed. */
    private void checkCluster(long now) {
        components.health.onTick(
                now,
                allVoters,
                components.availability.hearsAllLeaders()
                        && !replicas.isAnyStalled(NodeHealthMonitor.STALL_TIMEOUT),
                replicas.isOverloaded());

        long version = known.version();
        boolean isSteady = (version == checkedVersion && !isLagging) || now - checkAfterNanos < 0;
        if (!isSteady) {
            checkedVersion = version;
            checkAfterNanos =
                    now
                            + Math.min(
                                    partitioning.partitionCount() * SCAN_PAUSE_NANOS_PER_PARTITION,
                                    MAX_SCAN_PAUSE_NANOS);
            scanPartitions();
        }

        reconcileMembership();
        targets.update();
        components.availability.onTick(now, nodes, isSteady);

        // Diverged partitions are read remotely, so polling is the only way to see new events.
        diverged.forEach(found -> components.readIndex.find(found.partition(), (_, _) -> {}));
    }

    /** Updates what the membership derives from the partitions. */
    private void scanPartitions() {
        allVoters = known.allVoters();
        diverged = conflicts();
        long lag = ownLag();
        components.lags.set(options.nodeIndex(), lag);
        isLagging = lag != 0; // includes an unknown lag
    }

    private boolean isStalled(int partitionId) {
        return replicas.stallOf(partitioning.bucketOf(partitionId), options.patience()) != null;
    }

    private void broadcastChanges() {
        isBroadcastDue.set(false);
        remote.broadcastDue(System.nanoTime());
    }

    // ---- Membership

    /** Returns the voters needed before clients are served; 0 if the store already has data. */
    private int serveFrom() {
        return isEmpty ? membership.wanted().replicationFactor() : 0;
    }

    private Wanted wantedAfter(Resize resize) {
        int nodes = resize.equals(Resize.NONE) ? options.nodeCount() : resize.nodeCount();
        return new Wanted(nodes, options.copiesOn(nodes));
    }

    private void announce() {
        announced = hello();
        transport.announce(topology.encode(announced));
    }

    private Hello hello() {
        boolean isFull = replicas.lackRoom();
        Hello.Room room = new Hello.Room(0, 0, isFull);
        try {
            room = new Hello.Room(device.usableBytes(), device.totalBytes(), isFull);
        } catch (IOException e) {
            LOG.debug("cannot determine the free disk space", e);
        }
        Identity identity = membership.identity();
        return new Hello(
                identity.incarnation(),
                identity.clusterId(),
                isEmpty,
                layout,
                membership.wanted(),
                membership.size(),
                membership.resize(),
                startedAtMillis,
                room,
                options.address().getHostString() + ":" + options.address().getPort(),
                options.clientAddress(),
                options.tlsAddress(),
                options.version(),
                membership.protocol(),
                membership.knowledge());
    }

    private void handleHello(int node, long incarnation, Hello hello) {
        boolean isNew = !membership.isUp(node);
        if (isNew || hello.changesTargets(membership.helloOf(node))) {
            targets.invalidate();
        }
        boolean isOtherRelease = remote.releases().onHello(node, hello.release());
        String refusal = membership.onHello(node, incarnation, hello);
        if (refusal != null) {
            if (!refusal.equals(refusals.put(node, refusal))) {
                // Only a warning for an empty node, which may be about to adopt the cluster's
                // layout.
                LOG.atLevel(hello.isEmpty() ? Level.WARN : Level.ERROR)
                        .log(
                                "node {} at {} cannot take part in the cluster: {}",
                                node,
                                hello.address(),
                                refusal);
            }
        } else {
            refusals.remove(node);
            if (isNew) {
                LOG.info("node {} joined the cluster at {}", node, hello.address());
            }
            if (isOtherRelease) {
                logOtherRelease(node, hello.release());
            }
        }
        admit(node);
        remote.onNode(node, membership.isUp(node));
        Wanted wanted = membership.wanted();
        boolean knowsSameResize = hello.resize().equals(membership.resize());
        if (isNew && refusal == null && knowsSameResize && !hello.wanted().equals(wanted)) {
            LOG.info(
                    "node {} has {}, but this node has {}: partitions will not be rebalanced until"
                            + " all nodes have the same settings",
                    node,
                    hello.wanted(),
                    wanted);
        }
        reconcileMembership();
    }

    private void logOtherRelease(int node, Release other) {
        Release own = announced.release();
        if (!other.equals(own)) {
            LOG.info(
                    "node {} runs version {}, and this node runs {}; {}",
                    node,
                    other,
                    own,
                    other.protocol() < own.protocol()
                            ? other.limitsBeside(own)
                            : own.limitsBeside(other));
        }
    }

    private final class FeaturePeers implements FeatureAgreement.Peers {
        @Override
        public boolean isHeardSince(int node, long nanos) {
            return components.heartbeats.isHeardSince(node, nanos);
        }

        @Override
        public void onKnowledge() {
            membership.known().forEach(ClusterManager.this::admit);
            announce();
        }
    }

    /** Accepts messages of a node only if it belongs to the same cluster. */
    private void admit(int node) {
        long incarnation =
                fence == null && membership.isMember(node) ? membership.incarnationOf(node) : 0;
        if (admitted.getAndSet(node, incarnation) != incarnation) {
            targets.invalidate();
            metadataUntil = ticks + TICKS_AFTER_JOIN;
        }
    }

    private void addLostDisks(LostDisks disks) throws IOException {
        membership.onLostDisks(disks);
        membership.known().forEach(this::admit);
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
        for (int node : membership.known()) {
            Hello hello = Objects.requireNonNull(membership.helloOf(node));
            if (hello.protocol().newest() >= RecoveryMessage.FIRST_PROTOCOL
                    && (ticks % TICKS_PER_METADATA == 0
                            || disks.contains(node, hello.incarnation()))) {
                var _ =
                        transport.send(
                                node,
                                new RecoveryMessage(0, new RecoveryMessage.Announce(disks))
                                        .encode());
            }
        }
    }

    private void updateFence() {
        Fence next = FencingRules.of(membership, isRecovered);
        if (Objects.equals(next, fence)) {
            return;
        }
        fence = next;
        replicas.setFenced(next != null);
        membership.known().forEach(this::admit);
        if (next == null) {
            LOG.info("this node is no longer fenced");
        } else {
            LOG.error("this node is fenced and does not serve clients: {}", next.reason());
        }
    }

    private void reconcile() {
        scanPartitions();
        reconcileMembership();
        targets.update();
    }

    /** Founds or joins the cluster when possible, and adopts what the nodes have agreed on. */
    private void reconcileMembership() {
        UUID joined = membership.clusterToJoin();
        if (joined != null) {
            changeIdentity(membership.identity().in(joined, /* founding= */ false));
        }
        updateFence();
        announceLostDisks();
        switch (fence == null ? membership.step() : Membership.Step.NONE) {
            case NONE -> {}
            case BEGIN_WITH_DATA, BEGIN_EMPTY -> {
                changeIdentity(membership.identity().in(UUID.randomUUID(), /* founding= */ true));
                replicas.bootstrap(serveFrom());
            }
        }
        Hello.Layout other = membership.layoutToTake();
        if (other != null) {
            onOtherLayout.accept(other);
        }
        adoptLatestResize();
        if (topology.update()) {
            targets.invalidate();
            announce();
        }
        adoptLatestSize();
        features.look(allVoters);
        agreeOnProtocol();

        updateFullNodes();
        Placement before = nodes.placement();
        nodes = snapshotNodes();
        if (nodes.placement() != before) {
            known.assignBy(this::isAssigned);
        }
        endFounding();
        if (isQuiescent != (nodes.protocol() >= Protocol.WITH_RESTS)) {
            isQuiescent = !isQuiescent;
            replicas.setResting(isQuiescent);
        }
    }

    private void agreeOnProtocol() {
        UUID clusterId = membership.identity().clusterId();
        if (clusterId == null) {
            return;
        }
        Map<Integer, Release> live =
                new HashMap<>(Map.of(options.nodeIndex(), announced.release()));
        for (int node : membership.known()) {
            Hello hello = membership.helloOf(node);
            if (hello != null && membership.isUp(node) && membership.isMember(node)) {
                live.put(node, hello.release());
            }
        }
        Set<Integer> required = new TreeSet<>(allVoters);
        // Until the voters or the size are known, every configured node may be a voter.
        int count = membership.size().nodeCount();
        membership
                .topology()
                .nodesAt(
                        count == 0 && allVoters.isEmpty() ? membership.wanted().nodeCount() : count)
                .forEach(required::add);
        protocols.update(clusterId, live, required);
        if (ticks < metadataUntil || ticks % TICKS_PER_METADATA == 0) {
            live.forEach((node, release) -> {
                if (node != options.nodeIndex()
                        && release.protocol() >= ProtocolAgreement.FIRST_PROTOCOL) {
                    var _ = transport.send(node, protocols.message());
                }
            });
        }
    }

    private Topology topologyWithout(int node) throws IOException {
        List<List<Integer>> voters =
                IntStream.range(0, partitioning.partitionCount())
                        .mapToObj(
                                id -> known.viewOf(id).voters().stream().map(Member::node).toList())
                        .toList();
        Topology planned =
                topology.planRemoval(
                        node,
                        Math.max(2, options.replicationFactor()),
                        voters,
                        id -> known.heardLeaderOf(id) != PartitionTable.NOBODY);
        for (int other : planned.steps().getLast().zones().keySet()) {
            if (!protocols.hasConfirmed(other, Topology.FIRST_PROTOCOL)) {
                throw new IOException(
                        "cannot remove node %d: node %d has not confirmed that it is upgraded. Start or replace that node"
                                .formatted(node, other));
            }
        }
        return planned;
    }

    private void checkResize(int nodeCount) throws IOException {
        Topology.checkNodeCount(nodeCount);

        if (nodeCount < options.replicationFactor()) {
            throw new IllegalArgumentException(
                    "the node count N must not be less than replication.factor, which is %d here"
                            .formatted(options.replicationFactor()));
        }
        if (membership.identity().clusterId() == null) {
            throw new IOException(
                    "the cluster has not formed yet: start all of its nodes before you resize it");
        }
        if (membership.commonProtocol() < Protocol.WITH_RESIZE) {
            throw new IOException(
                    "some nodes run a version that does not support resizing: upgrade them first");
        }
    }

    private Resize resizeNow(int nodeCount) throws IOException {
        checkResize(nodeCount);
        Resize resize = new Resize(membership.latestResize().number() + 1, nodeCount);
        resize.write(device);
        applyResize(resize);
        reconcile();
        return resize;
    }

    /** Adopts a newer resize request that another node has reported. */
    private void adoptLatestResize() {
        Resize resize = membership.latestResize();
        if (resize.equals(membership.resize())) {
            return;
        }
        try {
            resize.write(device);
        } catch (IOException e) {
            LOG.error(
                    "failed to save the target node count of a cluster resize in the data"
                        + " directory; the resize continues, and the other nodes resend the count"
                        + " after a restart",
                    e);
        }
        applyResize(resize);
    }

    private void applyResize(Resize resize) {
        membership.onResize(resize, wantedAfter(resize));
        targets.invalidate();
        logResize(resize);
        announce();
    }

    private void logResize(Resize resize) {
        LOG.info(
                "the target size of the cluster is {} nodes, set by the last `sierradb cluster"
                        + " resize` or `remove`{}",
                resize.nodeCount(),
                resize.nodeCount() == options.nodeCount()
                        ? ""
                        : "; node.count = " + options.nodeCount() + " is ignored");
    }

    /** Propagates which disks are full, so that leadership moves to nodes with free space. */
    private void updateFullNodes() {
        if (announced.room().isFull() != replicas.lackRoom()) {
            announce();
        }
        Map<Integer, Long> full = membership.fullNodes(announced.room());
        if (!full.equals(fullNodes)) {
            fullNodes = full;
            replicas.setFullNodes(full);
        }
    }

    /** Adopts a newly agreed cluster size, which may exclude this node. */
    private void adoptLatestSize() {
        ClusterSize size = membership.latestSize();
        if (size.equals(membership.size())) {
            return;
        }
        try {
            size.write(device);
        } catch (IOException e) {
            LOG.error(
                    "failed to save the cluster size in the data directory; the new size applies,"
                            + " and the other nodes resend it after a restart",
                    e);
        }
        membership.onSize(size);
        targets.invalidate();
        LOG.info(
                "each partition is now assigned to {} of the nodes {}",
                size.replicationFactor(),
                membership.topology().nodesAt(size.nodeCount()));
        announce();
    }

    private void changeIdentity(Identity identity) {
        try {
            UUID cluster = identity.clusterId();
            if (membership.identity().clusterId() == null && cluster != null) {
                membership.size().write(device); // older releases' clusters lack this file
                Resize.forget(device);
                if (isEmpty) {
                    store.setFeatures(membership.featuresIn(cluster));
                }
                features.onStore();
            }
            identity.write(device);
        } catch (IOException e) {
            LOG.error(
                    "failed to save the cluster ID of this node: check that the data directory is"
                            + " writable and has free space",
                    e);
            return;
        }
        membership.onIdentity(identity);
        nodes = snapshotNodes();
        targets.invalidate();
        LOG.info("this node belongs to cluster {}", identity.clusterId());
        membership.known().forEach(this::admit);
        announce();
    }

    /** Marks the cluster as founded once all partitions are bootstrapped, so none is redone. */
    private void endFounding() {
        Identity identity = membership.identity();
        if (identity.isFounding() && isBootstrapped()) {
            changeIdentity(
                    new Identity(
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
        Identity identity = membership.identity();
        if (identity.incarnation() != incarnation) {
            return; // the new incarnation has already started
        }
        long next = ThreadLocalRandom.current().nextLong();
        changeIdentity(
                new Identity(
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
        Identity identity = membership.identity();
        Member self = new Member(identity.nodeIndex(), identity.incarnation());
        return IntStream.range(0, partitioning.partitionCount())
                .allMatch(id -> table.viewOf(id).isBegunBy(self));
    }

    // ---- State for other threads

    private MembershipSnapshot snapshotNodes() {
        List<ClusterStatus.Member> members = new ArrayList<>();
        Map<Integer, String> shownZones = new HashMap<>();
        for (int node : shownNodes()) {
            members.add(statusOf(node));
            shownZones.put(node, topology.zoneOf(node));
        }
        ClusterSize size = membership.size();
        Wanted wanted = membership.wanted();
        return new MembershipSnapshot(
                membership.identity().clusterId(),
                size.isAgreed() ? size.nodeCount() : wanted.nodeCount(),
                size.isAgreed() ? size.replicationFactor() : wanted.replicationFactor(),
                membership.commonProtocol(),
                shownZones,
                members,
                allVoters,
                fence == null ? membership.missing() : List.of(),
                fence,
                membership.placement(),
                members.stream()
                        .anyMatch(
                                node -> node.takesPart() && !fullNodes.containsKey(node.index())));
    }

    /** Returns the nodes to report: the target nodes, plus any extra that are up or vote. */
    private List<Integer> shownNodes() {
        TreeSet<Integer> shown = new TreeSet<>(allVoters);
        shown.add(options.nodeIndex());
        membership.known().stream().filter(membership::isUp).forEach(shown::add);
        int count = membership.size().nodeCount();
        shown.addAll(
                membership
                        .topology()
                        .nodesAt(count == 0 ? membership.wanted().nodeCount() : count));
        return membership.topology().exists()
                ? List.copyOf(shown)
                : IntStream.rangeClosed(0, shown.last()).boxed().toList();
    }

    private ClusterStatus.Member statusOf(int node) {
        boolean isSelf = node == options.nodeIndex();
        Hello hello = isSelf ? announced : membership.helloOf(node);
        String refusal = isSelf && fence != null ? fence.reason() : membership.refusalOf(node);
        return hello == null
                ? ClusterStatus.Member.unseen(node)
                : new ClusterStatus.Member(
                        node,
                        membership.isUp(node),
                        hello.startedAtMillis(),
                        hello.address(),
                        hello.clientAddress(),
                        hello.tlsAddress(),
                        hello.version(),
                        hello.room().usableBytes(),
                        hello.room().totalBytes(),
                        membership.topology().excludes(node) ? 0 : hello.wanted().nodeCount(),
                        hello.wanted().replicationFactor(),
                        hello.protocol().newest(),
                        isSelf ? (Long) 0L : components.clocks.aheadMillis(node),
                        refusal == null || !membership.isUp(node) ? "" : refusal,
                        components.lags.of(node));
    }

    /** Returns the total replication lag of the local replicas, in log entries. */
    private long ownLag() {
        long lag = 0;
        for (int id = 0; id < partitioning.partitionCount(); id++) {
            if (known.isHere(id)) {
                PartitionView view = known.viewOf(id);
                if (view.leader() == null) {
                    return ReplicationLagTracker.UNKNOWN;
                }
                lag += view.lag();
            }
        }
        return lag;
    }
}
