package io.sierra.cluster;

import io.sierra.cluster.clone.CloneService;
import io.sierra.cluster.commit.CommitPublisher;
import io.sierra.cluster.commit.LeaderConnectivity;
import io.sierra.cluster.commit.WatchListener;
import io.sierra.cluster.config.CloneOptions;
import io.sierra.cluster.config.ClusterOptions;
import io.sierra.cluster.consistency.ConsistentSnapshot;
import io.sierra.cluster.consistency.ReadBarriers;
import io.sierra.cluster.health.UserListTracker;
import io.sierra.cluster.membership.Handshake;
import io.sierra.cluster.membership.NodeIdentity;
import io.sierra.cluster.membership.Topology;
import io.sierra.cluster.membership.TopologyAdmin;
import io.sierra.cluster.node.StoreSeal;
import io.sierra.cluster.node.WritePath;
import io.sierra.cluster.node.WritePath.SharedComponents;
import io.sierra.cluster.partition.FencingReason;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.remote.ControlService;
import io.sierra.cluster.remote.OfflineReplicaReadRoutes.Route;
import io.sierra.cluster.remote.PartitionMetadataCache;
import io.sierra.cluster.remote.RemoteReadManager;
import io.sierra.cluster.replica.ReplicaStateTable;
import io.sierra.cluster.routing.ReadIndexCallback;
import io.sierra.cluster.scrub.ScrubStatus;
import io.sierra.cluster.status.CloneProgress;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.NodeAvailability;
import io.sierra.cluster.status.NodeErasureStatus;
import io.sierra.cluster.status.NodeStatus;
import io.sierra.cluster.status.QuorumRecoveryOutcome;
import io.sierra.cluster.status.QuorumRecoveryRequest;
import io.sierra.cluster.transport.JGroupsTransport;
import io.sierra.cluster.transport.PeerTransport;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.age.SegmentAges;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.archive.ArchiveStatus;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.BucketStatus;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.bucket.CorruptionListener;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.clone.CloneInstaller;
import io.sierra.storage.compaction.CompressionStatus;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.deadline.DeadlineOptions;
import io.sierra.storage.deadline.DeadlineService;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.healing.HealingStatus;
import io.sierra.storage.index.IndexStatus;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.MappingCache;
import io.sierra.storage.meta.BackupRequestFiles;
import io.sierra.storage.meta.DataDirectory;
import io.sierra.storage.meta.DirectoryRole;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.meta.RestoreState;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.resources.ReplicaCopyProgress;
import io.sierra.storage.write.BackPressureCounts;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntConsumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A {@link Node} that keeps its events in a local data directory, either standalone or as a member
 * of a cluster. It opens the store, passes appends to its {@link WritePath}, provides the reader,
 * and publishes commits. Thread-safe.
 */
public final class LocalNode implements Node {
    private static final Logger LOG = LoggerFactory.getLogger(LocalNode.class);

    private final NodeOptions options;
    private final StoreEngine store;
    private final Device device;
    private final List<Bucket> buckets;
    private final long recoveryMillis;
    private final EventReader reader;

    /** Cluster-wide partition state; null on a standalone node. */
    private final @Nullable PartitionMetadataCache known;

    /** Runs {@link #endReplicaWait} at most once, and is awaited before the store closes. */
    private final AtomicReference<@Nullable Thread> replicaWaitEnder = new AtomicReference<>();

    private final SegmentAges ages;
    private final NodeMaintenance maintenance;
    private final CommitPublisher commits;
    private final WritePath writePath;

    /** Shared by all reads that wait for every partition. */
    private final int[] partitionIds;

    /** Null on a standalone node. */
    private final @Nullable CloneService cloning;

    /** Null on a standalone node. */
    private final @Nullable BackupRequestResponder backupRequests;

    /** Layout to apply to the store on close; null to keep the current layout. */
    @Published private volatile Handshake.@Nullable Layout nextLayout;

    private LocalNode(
            NodeOptions options,
            StoreEngine store,
            Device device,
            InstantSource clock,
            DeadlineOptions deadlines,
            String zone,
            CloneOptions clone,
            long recoveryMillis)
            throws IOException {
        this.options = options;
        this.store = store;
        this.partitionIds = IntStream.range(0, store.partitioning().partitionCount()).toArray();
        this.device = device;
        this.buckets = store.buckets();
        this.recoveryMillis = recoveryMillis;
        this.ages = new SegmentAges(store, device, clock);
        SharedComponents shared = sharedComponents();
        this.reader = shared == null ? store.reader() : shared.remote().reader();
        this.known = shared == null ? null : shared.remote().known();
        this.commits =
                new CommitPublisher(
                        this::offlineReason,
                        this::availabilityVersion,
                        this::connectivity,
                        shared == null ? WatchListener.NONE : shared.remote().watched());
        this.maintenance = new NodeMaintenance(options, store, device, this::writePath);
        store.onDamage(new CorruptionHandler());
        this.writePath =
                WritePath.start(
                        options,
                        store,
                        device,
                        shared,
                        commits::publishBatch,
                        deadlines,
                        zone,
                        clone);
        this.cloning = writePath.cloning();
        if (cloning != null) {
            cloning.start();
        }
        for (Bucket bucket : buckets) {
            bucket.onChange(() -> commits.publishLoaded(bucket.bucketId()));
        }
        this.backupRequests = shared == null ? null : startBackupResponder(shared);
    }

    private BackupRequestResponder startBackupResponder(SharedComponents shared) {
        PartitionMetadataCache replicas = shared.remote().known();
        BackupRequestResponder responder =
                new BackupRequestResponder(
                        this,
                        id ->
                                replicas.isHere(id) && localFailureOf(id) == null
                                        ? store.reader().watermark(id)
                                        : -1,
                        new BackupRequestFiles(options.directory()));
        responder.start();
        return responder;
    }

    private @Nullable SharedComponents sharedComponents() throws IOException {
        ClusterOptions cluster = options.cluster();
        if (cluster == null) {
            return null;
        }
        NodeIdentity identity = becomeClusterNode(cluster);
        PeerTransport transport = JGroupsTransport.of(cluster);
        ReplicaStateTable table = new ReplicaStateTable(partitioning().partitionCount());
        RemoteReadManager partitions =
                new RemoteReadManager(
                        new Member(identity.nodeIndex(), identity.incarnation()),
                        partitioning(),
                        table,
                        store.reader(),
                        store::failureOf,
                        transport::send,
                        cluster.patience());
        return new SharedComponents(cluster, identity, transport, table, partitions, ages);
    }

    /** Stores the identity first, because a replica without one does not start (rule F1). */
    private NodeIdentity becomeClusterNode(ClusterOptions cluster) throws IOException {
        NodeIdentity identity =
                NodeIdentity.readOrCreate(
                        device, cluster.nodeIndex(), ThreadLocalRandom.current().nextLong());
        DirectoryRole.forgetRecovery(device);
        store.addFeature(FormatFeatures.REPLICAS);
        return identity;
    }

    /** Opens the store and starts its writers; throws if the store cannot be opened. */
    public static LocalNode open(NodeOptions options) throws IOException {
        return open(
                options,
                DataDirectory.open(options.directory()),
                InstantSource.system(),
                DeadlineOptions.DEFAULT,
                /* zone= */ "",
                CloneOptions.OFF);
    }

    /**
     * Opens the store on a device and starts its writers. Closing the node closes the device.
     *
     * @param clock the clock for the ages of segments and tombstones
     * @param zone the node's availability zone; empty if it has none
     * @param clone whether the node may clone another node; see {@link #onCloneComplete}
     */
    public static LocalNode open(
            NodeOptions options,
            Device device,
            InstantSource clock,
            DeadlineOptions deadlines,
            String zone,
            CloneOptions clone)
            throws IOException {
        long start = System.nanoTime();
        StoreEngine store = openStore(options, device, clock);
        long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start);
        try {
            return new LocalNode(options, store, device, clock, deadlines, zone, clone, millis);
        } catch (IOException | RuntimeException e) {
            store.close();
            throw e;
        }
    }

    private static StoreEngine openStore(NodeOptions options, Device device, InstantSource clock)
            throws IOException {
        try {
            if (options.cluster() == null) {
                DirectoryRole.requireMayRunAlone(device);
            } else {
                DirectoryRole.requireMayRunInCluster(device);
            }
        } catch (IOException e) {
            device.close();
            throw e;
        }
        return options.cluster() == null
                ? StoreEngine.open(device, options.store(), clock)
                : StoreEngine.openReplica(device, options.store(), clock);
    }

    /**
     * Lets an empty node adopt the partition count and segment size of the cluster that it joins.
     *
     * @param mayAdopt decides whether a layout is acceptable
     * @param restart called when the node must be closed and reopened to apply the layout
     */
    public void onOtherLayout(Predicate<Handshake.Layout> mayAdopt, Runnable restart) {
        writePath.onOtherLayout(layout -> {
            if (nextLayout == null && mayAdopt.test(layout)) {
                nextLayout = layout;
                restart.run();
            }
        });
    }

    /** Sets the callback that runs when the node must be closed and reopened to install a clone. */
    public void onCloneComplete(Runnable restart) {
        if (cloning != null) {
            var _ = cloning.completion().thenRun(restart);
        }
    }

    @Override
    public @Nullable CloneProgress cloneProgress() {
        return cloning == null ? null : cloning.progress();
    }

    /** Sets the size of the cache of recently read streams. Call before the first read. */
    public void setReadCacheBytes(long bytes) {
        store.setReadCacheBytes(bytes);
    }

    /** Returns the background tasks, which do not run until the caller starts them. */
    public NodeMaintenance maintenance() {
        return maintenance;
    }

    @Override
    public CompressionStatus compressionStatus() {
        return store.compressionStatus();
    }

    @Override
    public ReplicaCopyProgress.Reading copyReading() {
        return store.bulkWrites().copies().read();
    }

    @Override
    public ArchiveStatus archiveStatus() {
        return maintenance.archiveStatus();
    }

    @Override
    public int[] partitionIds() {
        return partitionIds;
    }

    @Override
    public boolean seesLatest() {
        return options.cluster() == null;
    }

    @Override
    public void readIndex(int partitionId, ReadIndexCallback receiver) {
        writePath.readIndex(partitionId, receiver);
    }

    @Override
    public @Nullable ReadBarriers readBarriers() {
        return writePath.readBarriers();
    }

    @Override
    public void awaitVisibleOnAllNodes(int partitionId, long end) {
        writePath.awaitVisibleOnAllNodes(partitionId, end);
    }

    @Override
    public @Nullable UserListTracker userList() {
        return writePath.userList();
    }

    @Override
    public void onShow(IntConsumer listener) {
        writePath.onShow(listener);
    }

    @Override
    public ConsistentSnapshot consistentSnapshot() throws IOException {
        return writePath.consistentSnapshot();
    }

    @Override
    public ConsistentSnapshot snapshotOfAvailable() throws IOException {
        ConsistentSnapshot snapshot = writePath.snapshotOfAvailable();
        List<Long> ends = new ArrayList<>(snapshot.ends());
        for (int id = 0; id < ends.size(); id++) {
            Failure failure = failureOf(id);
            if (failure != null) {
                ends.set(id, failure instanceof Failure.PartitionFailed ? -2L : -1L);
            }
        }
        if (ends.stream().allMatch(end -> end < 0)) {
            throw new IOException("no partition is available: check the server's log");
        }
        return new ConsistentSnapshot(
                snapshot.storeId(),
                snapshot.segmentSizeBytes(),
                snapshot.features(),
                ends,
                snapshot.isOfOneInstant());
    }

    @Override
    public boolean hasAllPartitions() {
        return known == null || known.areAllHere();
    }

    @Override
    public @Nullable TopologyAdmin topology() {
        return writePath.topology();
    }

    @Override
    public void resize(int nodeCount) throws IOException {
        Topology.checkNodeCount(nodeCount);
        writePath.resize(nodeCount);
    }

    @Override
    public int index() {
        ClusterOptions cluster = options.cluster();
        return cluster == null ? -1 : cluster.nodeIndex();
    }

    @Override
    public int leaderElsewhere(int partitionId) {
        return writePath.leaderElsewhere(partitionId);
    }

    @Override
    public int guaranteedReplicas() {
        return writePath.guaranteedReplicas();
    }

    @Override
    public List<QuorumRecoveryOutcome> recoverPartitions(QuorumRecoveryRequest request)
            throws IOException {
        return writePath.recoverPartitions(request);
    }

    @Override
    public void onRewind(QuorumRecoveryRequest.RewindReceiver receiver) {
        writePath.onRewind(receiver);
    }

    @Override
    public @Nullable FencingReason fence() {
        return writePath.fence();
    }

    @Override
    public String stall() {
        return writePath.stall();
    }

    @Override
    public NodeAvailability availability() {
        return writePath.availability();
    }

    @Override
    public List<NodeErasureStatus> erasures(@Nullable StreamId streamId) {
        return writePath.erasures(streamId);
    }

    @Override
    public @Nullable ClusterStatus clusterStatus() {
        return writePath.clusterStatus();
    }

    @Override
    public EraseStatus eraseStatus() {
        return store.eraseStatus(/* streamId= */ null);
    }

    @Override
    public Set<String> features() {
        return store.features();
    }

    @Override
    public long eraseDelayMillis() {
        return options.store().eraseDelayMillis();
    }

    @Override
    public boolean hasTooManyTombstones(int partitionId) {
        return buckets.get(partitioning().bucketOf(partitionId)).state()
                        instanceof Bucket.Open(BucketStore open)
                && open.hasTooManyOrders();
    }

    @Override
    public @Nullable DeadlineService deadlines() {
        return writePath.deadlines();
    }

    @Override
    public RestoreState restoreState() {
        RestoreState state = store.restoreState().state();
        return options.cluster() == null && state.awaitsReplicas()
                ? state.endingReplicaWait()
                : state;
    }

    @Override
    public boolean changeRestoreState(UnaryOperator<RestoreState> change) throws IOException {
        return store.restoreState().update(change);
    }

    @Override
    public SegmentAges ages() {
        return ages;
    }

    @Override
    public long agedEnd(int partitionId, Duration age) throws IOException {
        ControlService control = writePath.control();
        long end =
                control == null
                        ? ages.agedEnd(partitionId, age)
                        : control.agedEnd(partitionId, age);
        return Math.min(end, reader.watermark(partitionId));
    }

    @Override
    public Map<Integer, Long> clockJumps() {
        Map<Integer, Long> jumps = new TreeMap<>();
        jumps.put(index(), ages.watch().jumpMillis());
        ClusterStatus status = clusterStatus();
        ControlService control = writePath.control();
        if (control != null && status != null) {
            for (ClusterStatus.Member member : status.nodes()) {
                if (member.isUp() && member.index() != index()) {
                    jumps.put(member.index(), control.clockJumpOn(member.index()));
                }
            }
        }
        jumps.values().removeIf(millis -> millis == 0);
        return jumps;
    }

    @Override
    public boolean leads(int partitionId) {
        return known == null || known.leaderOf(partitionId) == index();
    }

    @Override
    public void onSync(LongConsumer listener) {
        buckets.forEach(bucket -> bucket.onSync(listener));
    }

    @Override
    public BackPressureCounts backPressure() {
        BackPressureCounts total = new BackPressureCounts();
        buckets.forEach(bucket -> total.add(bucket.backPressure()));
        return total;
    }

    @Override
    public ScrubStatus scrubStatus() {
        return maintenance.scrubStatus();
    }

    private final class CorruptionHandler implements CorruptionListener {
        @Override
        public void onPartitionFailed(int partitionId) {
            if (known != null) {
                known.onOffline(partitionId, reader.watermark(partitionId));
            }
            commits.publishBatch(partitioning().bucketOf(partitionId));
        }

        @Override
        public void onDamagedFrame(int bucketId, long frameLocation) {
            maintenance.onDamagedFrame(bucketId, frameLocation);
        }
    }

    @Override
    public Partitioning partitioning() {
        return store.partitioning();
    }

    @Override
    public PartitionKeyRule keyRule() {
        return writePath.keyRule();
    }

    @Override
    public @Nullable Failure offer(AppendRequest request) {
        if (StoreSeal.rejects(store, request)) {
            return new Failure.Sealed();
        }
        if (options.cluster() != null) {
            return writePath.offer(request); // another node may accept the append
        }
        if (store.restoreState().state().awaitsReplicas() && replicaWaitEnder.get() == null) {
            Thread ender = Thread.ofVirtual().unstarted(this::endReplicaWait);
            if (replicaWaitEnder.compareAndSet(null, ender)) {
                ender.start();
            }
        }
        int partitionId = partitioning().partitionOf(request.partitionKey());
        int bucketId = partitioning().bucketOf(partitionId);
        return switch (buckets.get(bucketId).state()) {
            case Bucket.Open _ -> writePath.offer(request);
            case Bucket.Loading loading -> loading.failureOf(partitionId);
            case Bucket.Failed failed -> failed.failureOf(partitionId);
        };
    }

    /**
     * A restored store that has served appends as a single server grows into a cluster like any
     * other store. A start that only inspects the store keeps the wait for replicas.
     */
    private void endReplicaWait() {
        try {
            store.restoreState().update(RestoreState::endingReplicaWait);
        } catch (IOException e) {
            LOG.debug("cannot save the state of the restore", e); // the next start tries again
        }
    }

    @Override
    public @Nullable Failure failureOf(int partitionId) {
        if (!partitioning().hasPartition(partitionId)) {
            return new Failure.NoSuchPartition(partitionId, partitioning().partitionCount());
        }
        PartitionMetadataCache knownState = known;
        if (knownState != null && fence() != null) {
            return new Failure.PartitionUnreachable(partitionId);
        }
        Failure failure =
                store.failureOf(partitionId); // first: the replica may go offline meanwhile
        if (knownState == null) {
            return failure;
        }
        return switch (knownState.routeOf(partitionId)) {
            case FORWARDED -> null;
            case PENDING -> new Failure.PartitionUnreachable(partitionId);
            case FAILED -> failure;
            case ONLINE -> failureOfOnline(knownState, partitionId, failure);
        };
    }

    private static @Nullable Failure failureOfOnline(
            PartitionMetadataCache knownState, int partitionId, @Nullable Failure failure) {
        if (knownState.isHere(partitionId)) {
            return failure;
        }
        if (knownState.isKnown(partitionId)) {
            return null; // served by its replicas on other nodes
        }
        return failure == null ? new Failure.PartitionUnreachable(partitionId) : failure;
    }

    @Override
    public @Nullable Failure localFailureOf(int partitionId) {
        return store.failureOf(partitionId) instanceof Failure.PartitionFailed failed
                ? failed
                : failureOf(partitionId);
    }

    @Override
    public HealingStatus healingStatus() {
        return store.healingStatus();
    }

    @Override
    public Device directory() {
        return device;
    }

    @Override
    public EventReader reader() {
        return reader;
    }

    @Override
    public CommitPublisher commits() {
        return commits;
    }

    /**
     * Returns why a partition cannot currently receive events, or null if it can. A bucket that has
     * stopped writing remains readable, but subscribers have nothing to wait for.
     */
    private @Nullable Failure offlineReason(int partitionId) {
        Failure failure = failureOf(partitionId);
        if (failure != null || isServedRemotely(partitionId)) {
            return failure;
        }
        String reason = store.bucket(partitioning().bucketOf(partitionId)).failure();
        return reason == null ? null : new Failure.PartitionFailed(partitionId, reason);
    }

    /** Covers all that {@link #offlineReason} reads. */
    private long availabilityVersion() {
        for (Bucket bucket : buckets) {
            if (!(bucket.state() instanceof Bucket.Open(BucketStore open) && open.isIntact())) {
                return CommitPublisher.NO_VERSION;
            }
        }
        if (known == null) {
            return 0;
        }
        return fence() == null && known.offline().isIdle()
                ? known.version()
                : CommitPublisher.NO_VERSION;
    }

    private boolean isServedRemotely(int partitionId) {
        return known != null
                && (!known.isHere(partitionId) || known.routeOf(partitionId) == Route.FORWARDED);
    }

    public StoreEngine store() {
        return store;
    }

    /**
     * Makes a cluster node look for due deadlines, compactions and segment rolls now instead of
     * within a second, as after a step of its clock. Does not wait for that work.
     */
    public void runDueWork() {
        writePath.runDueWork();
    }

    private WritePath writePath() {
        return writePath;
    }

    private LeaderConnectivity connectivity() {
        return writePath.connectivity();
    }

    @Override
    public NodeStatus status() {
        List<NodeStatus.BucketStatus> statuses = new ArrayList<>();
        for (int id = 0; id < partitioning().bucketCount(); id++) {
            statuses.add(statusOf(id));
        }
        List<Long> watermarks = new ArrayList<>();
        for (int id = 0; id < partitioning().partitionCount(); id++) {
            watermarks.add(reader().watermark(id));
        }
        return new NodeStatus(
                store.directory(),
                options.syncPolicy().name().toLowerCase(Locale.ROOT),
                recoveryMillis,
                statuses,
                watermarks,
                mappings(),
                rebuild(),
                indexes());
    }

    private NodeStatus.Indexes indexes() {
        int pendingSeals = 0;
        int files = 0;
        long rebuilds = 0;
        boolean areMergesLate = false;
        String lastError = "";
        for (Bucket bucket : buckets) {
            if (bucket.state() instanceof Bucket.Open(BucketStore open)) {
                IndexStatus index = open.status().index();
                pendingSeals += index.pendingSeals();
                files += index.parts() + index.segmentTables() + index.runs();
                areMergesLate |= index.areMergesLate();
                rebuilds += index.rebuilds();
                if (lastError.isEmpty() && index.lastError() != null) {
                    lastError = "bucket " + bucket.bucketId() + ": " + index.lastError();
                }
            }
        }
        return new NodeStatus.Indexes(pendingSeals, files, rebuilds, lastError, areMergesLate);
    }

    /** Returns the index rebuild progress of the buckets that were loading at startup. */
    private NodeStatus.IndexRebuild rebuild() {
        int loading = 0;
        int failed = 0;
        long readBytes = 0;
        long plannedBytes = 0;
        for (Bucket bucket : buckets) {
            switch (bucket.state()) {
                case Bucket.Loading _ -> loading++;
                case Bucket.Failed _ -> failed++;
                case Bucket.Open _ -> {}
            }
            readBytes += bucket.progress().readBytes();
            plannedBytes += bucket.progress().plannedBytes();
        }
        String state = failed > 0 ? "failed" : loading > 0 ? "running" : "off";
        return new NodeStatus.IndexRebuild(state, loading + failed, readBytes, plannedBytes);
    }

    private NodeStatus.Mappings mappings() {
        MappingCache.Counters counters = store.mappings();
        return new NodeStatus.Mappings(
                counters.mappings(),
                options.store().maxMappings(),
                counters.mappedBytes(),
                counters.evictions());
    }

    private NodeStatus.BucketStatus statusOf(int bucketId) {
        return switch (buckets.get(bucketId).state()) {
            case Bucket.Open(BucketStore bucket) -> statusOf(bucket.status());
            case Bucket.Loading loading ->
                    notOpen(
                            bucketId,
                            "loading",
                            "missing indexes are being rebuilt, " + loading.percent() + " % done");
            case Bucket.Failed(String reason) -> notOpen(bucketId, "failed", reason);
        };
    }

    private NodeStatus.BucketStatus notOpen(int bucketId, String state, String reason) {
        int segments = buckets.get(bucketId).recoveredSegments();
        return new NodeStatus.BucketStatus(
                bucketId, state, reason, recoveryOf(bucketId), segments, 0, 0, 0, 0);
    }

    private String recoveryOf(int bucketId) {
        List<String> findings = store.recoveryFindings(bucketId);
        return findings.isEmpty() ? "clean" : String.join("; ", findings);
    }

    private NodeStatus.BucketStatus statusOf(BucketStatus status) {
        String failure = status.failure();
        String readOnly = status.readOnly();
        String state = failure != null ? "failed" : readOnly != null ? "read-only" : "writable";
        return new NodeStatus.BucketStatus(
                status.bucketId(),
                state,
                failure != null ? failure : readOnly != null ? readOnly : "",
                recoveryOf(status.bucketId()),
                status.segments(),
                status.openSegmentBytes(),
                status.syncs(),
                status.writtenBytes(),
                writePath.queued(status.bucketId()));
    }

    /**
     * Transfers this node's leaderships to other nodes where possible. The node keeps serving, and
     * clients that are disconnected afterwards find a leader immediately.
     */
    public void transferLeadership() {
        writePath.transferLeadership();
    }

    private void install(CloneInstaller installer) {
        try {
            installer.closeAndInstall(store, device);
        } catch (IOException e) {
            LOG.error(
                    "failed to install the clone; the node copies any missing logs from the"
                            + " leaders",
                    e);
        }
    }

    @Override
    public void close() {
        if (backupRequests != null) {
            backupRequests.stop();
        }
        writePath.close();
        try {
            Thread ender = replicaWaitEnder.get();
            if (ender != null) {
                ender.join();
            }
            maintenance.stop();
            Handshake.Layout layout = nextLayout;
            if (cloning != null && cloning.completion().isDone()) {
                install(cloning.completion().resultNow());
            } else if (layout == null) {
                store.close();
            } else {
                store.closeWithLayout(layout.partitionCount(), layout.segmentSizeBytes());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (IOException e) {
            LOG.error("failed to close the store; it will be recovered at the next startup", e);
        }
    }
}
