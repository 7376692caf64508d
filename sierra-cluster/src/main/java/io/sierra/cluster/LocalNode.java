package io.sierra.cluster;

import io.sierra.cluster.internal.Availability;
import io.sierra.cluster.internal.CloneOptions;
import io.sierra.cluster.internal.CloneProgress;
import io.sierra.cluster.internal.RecoveryOutcome;
import io.sierra.cluster.internal.RecoveryRequest;
import io.sierra.cluster.membership.Hello;
import io.sierra.cluster.membership.Identity;
import io.sierra.cluster.membership.internal.Topology;
import io.sierra.cluster.membership.internal.TopologyAdmin;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.internal.Fence;
import io.sierra.cluster.remote.KnownPartitions;
import io.sierra.cluster.remote.OfflineReplicas.Route;
import io.sierra.cluster.remote.RemotePartitions;
import io.sierra.cluster.replica.PartitionTable;
import io.sierra.cluster.subscription.Connectivity;
import io.sierra.cluster.subscription.Subscriptions;
import io.sierra.cluster.transport.JGroupsTransport;
import io.sierra.cluster.transport.PeerTransport;
import io.sierra.cluster.writers.Writers;
import io.sierra.cluster.writers.Writers.Surroundings;
import io.sierra.cluster.writers.internal.clone.CloneService;
import io.sierra.protocol.id.KeyRule;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.internal.Internal;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.EventStore;
import io.sierra.storage.Features;
import io.sierra.storage.SegmentCodec;
import io.sierra.storage.WrongSettingException;
import io.sierra.storage.age.SegmentAges;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.archive.ArchiveOptions;
import io.sierra.storage.archive.ArchiveStatus;
import io.sierra.storage.archive.Archiver;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.BucketStatus;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.bucket.DamageListener;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.bucket.internal.ArchiveTiming;
import io.sierra.storage.clone.internal.CloneInstaller;
import io.sierra.storage.concurrent.DurationCounts;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.deadline.internal.DeadlineOptions;
import io.sierra.storage.deadline.internal.DeadlineService;
import io.sierra.storage.index.IndexStatus;
import io.sierra.storage.internal.BackPressureCounts;
import io.sierra.storage.internal.CompressionStatus;
import io.sierra.storage.internal.HealingStatus;
import io.sierra.storage.internal.ReplicaCopyProgress;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.io.MappingCache;
import io.sierra.storage.read.EventReader;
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
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A {@link Node} backed by a local store, either standalone or in a cluster. */
public final class LocalNode implements Node {
    private static final Logger LOG = LoggerFactory.getLogger(LocalNode.class);

    private final NodeOptions options;
    private final EventStore store;
    private final Device device;
    private final List<Bucket> buckets;
    private final long recoveryMillis;
    private final EventReader reader;

    /** Cluster-wide partition state; null on a standalone node. */
    private final @Nullable KnownPartitions known;

    /** Reads partitions from other nodes; null on a standalone node. */
    private final @Nullable RemotePartitions remote;

    private final SegmentAges ages;
    private final Subscriptions subscriptions;
    private final Writers writers;

    /** Null on a standalone node. */
    private final @Nullable CloneService cloning;

    @Published private volatile @Nullable SegmentScrubber scrubber;
    @Published private volatile @Nullable Archiver archiver;

    /** Why the cluster did not allow the last attempt to compress a segment, or null. */
    @Published private volatile @Nullable Failure compressionRefusal;

    /** Layout to apply to the store on close; null to keep the current layout. */
    @Published private volatile Hello.@Nullable Layout nextLayout;

    private LocalNode(
            NodeOptions options,
            EventStore store,
            Device device,
            InstantSource clock,
            DeadlineOptions deadlines,
            String zone,
            CloneOptions clone,
            long recoveryMillis)
            throws IOException {
        this.options = options;
        this.store = store;
        this.device = device;
        this.buckets = store.buckets();
        this.recoveryMillis = recoveryMillis;
        Surroundings context = surroundings(device);
        this.reader = context == null ? store.reader() : context.remote().reader();
        this.known = context == null ? null : context.remote().known();
        this.ages = new SegmentAges(store, device, clock);
        this.remote = context == null ? null : context.remote();
        if (remote != null) {
            remote.answerAgesBy(ages::agedEnd);
            remote.answerClockJumpBy(ages.watch()::jumpMillis);
        }
        this.subscriptions =
                new Subscriptions(
                        store.partitioning(),
                        reader,
                        this::offlineReason,
                        this::connectivity,
                        options.subscriptionThreads());
        store.onDamage(new CorruptionHandler());
        this.writers =
                Writers.start(
                        options,
                        store,
                        device,
                        context,
                        subscriptions::onBatch,
                        deadlines,
                        zone,
                        clone);
        this.cloning = writers.cloning();
        if (cloning != null) {
            cloning.start();
        }
        for (Bucket bucket : buckets) {
            bucket.onChange(() -> subscriptions.onLoaded(bucket.bucketId()));
        }
    }

    private @Nullable Surroundings surroundings(Device device) throws IOException {
        ClusterOptions cluster = options.cluster();
        if (cluster == null) {
            return null;
        }
        SingleNodeRecovery.storeRewindIfIdentityWasDeleted(device, store);
        Identity identity =
                Identity.readOrCreate(
                        device, cluster.nodeIndex(), ThreadLocalRandom.current().nextLong());
        PeerTransport transport = JGroupsTransport.of(cluster);
        PartitionTable table = new PartitionTable(partitioning().partitionCount());
        RemotePartitions partitions =
                new RemotePartitions(
                        new Member(identity.nodeIndex(), identity.incarnation()),
                        partitioning(),
                        table,
                        store.reader(),
                        store::failureOf,
                        store::eraseStatus,
                        transport::send,
                        cluster.patience());
        return new Surroundings(cluster, identity, transport, table, partitions);
    }

    /** Opens the store and starts its writers; throws if the store cannot be opened. */
    public static LocalNode open(NodeOptions options) throws IOException {
        return open(options, FileDevice.open(options.directory()));
    }

    /** Opens the store on a device and starts the writers. Closing the node closes the device. */
    public static LocalNode open(NodeOptions options, Device device) throws IOException {
        return open(options, device, InstantSource.system());
    }

    /** Opens the store with a custom clock for the ages of segments and tombstones. */
    public static LocalNode open(NodeOptions options, Device device, InstantSource clock)
            throws IOException {
        return open(options, device, clock, DeadlineOptions.DEFAULT);
    }

    /** Opens the store with the given options for deadlines. */
    @Internal
    public static LocalNode open(
            NodeOptions options, Device device, InstantSource clock, DeadlineOptions deadlines)
            throws IOException {
        return open(options, device, clock, deadlines, /* zone= */ "");
    }

    /** Opens the store of a node in an availability zone, which may be empty. Not public API. */
    public static LocalNode open(
            NodeOptions options,
            Device device,
            InstantSource clock,
            DeadlineOptions deadlines,
            String zone)
            throws IOException {
        return open(options, device, clock, deadlines, zone, CloneOptions.OFF);
    }

    /** Opens the store of a node that may clone another node; see {@link #onCloneComplete}. */
    @Internal
    public static LocalNode open(
            NodeOptions options,
            Device device,
            InstantSource clock,
            DeadlineOptions deadlines,
            String zone,
            CloneOptions clone)
            throws IOException {
        long start = System.nanoTime();
        EventStore store = openStore(options, device, clock);
        long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start);
        try {
            return new LocalNode(options, store, device, clock, deadlines, zone, clone, millis);
        } catch (IOException | RuntimeException e) {
            store.close();
            throw e;
        }
    }

    private static EventStore openStore(NodeOptions options, Device device, InstantSource clock)
            throws IOException {
        if (options.cluster() != null) {
            return EventStore.openReplica(device, options.store(), clock);
        }
        if (device.exists(Identity.PATH)) {
            device.close();
            throw new WrongSettingException(
                    device.describe("")
                            + " belongs to a cluster node: start the server with its previous"
                            + " node.count and node.index");
        }
        return EventStore.open(device, options.store(), clock);
    }

    /**
     * Lets an empty node adopt the partition count and segment size of the cluster that it joins.
     *
     * @param mayAdopt decides whether a layout is acceptable
     * @param restart called when the node must be closed and reopened to apply the layout
     */
    public void onOtherLayout(Predicate<Hello.Layout> mayAdopt, Runnable restart) {
        writers.onOtherLayout(layout -> {
            if (nextLayout == null && mayAdopt.test(layout)) {
                nextLayout = layout;
                restart.run();
            }
        });
    }

    /** Sets the callback that runs when the node must be closed and reopened to install a clone. */
    @Internal
    public void onCloneComplete(Runnable restart) {
        if (cloning != null) {
            var _ = cloning.completion().thenRun(restart);
        }
    }

    @Internal
    @Override
    public @Nullable CloneProgress cloneProgress() {
        return cloning == null ? null : cloning.progress();
    }

    /** Sets the size of the cache of recently read streams. Call before the first read. */
    public void setReadCacheBytes(long bytes) {
        store.setReadCacheBytes(bytes);
    }

    /** Compresses sealed segments once all nodes support it. Call before {@link #startArchive}. */
    @Internal
    public void startCompression(SegmentCodec codec) throws IOException {
        store.setSegmentCodec(
                codec,
                () -> {
                    Failure refusal = writers.requestFeature(Features.COMPRESSED);
                    compressionRefusal = refusal;
                    return refusal == null;
                });
    }

    @Internal
    @Override
    public CompressionStatus compressionStatus() {
        CompressionStatus status = store.compressionStatus();
        return status.pendingSegments() > 0
                        && compressionRefusal instanceof Failure.InvalidArgument(String reason)
                ? new CompressionStatus(
                        status.compressedSegments(),
                        status.storedBytes(),
                        status.logicalBytes(),
                        status.pendingSegments(),
                        reason)
                : status;
    }

    @Internal
    @Override
    public ReplicaCopyProgress.Reading copyReading() {
        return store.bulkWrites().copies().read();
    }

    /**
     * Starts the background scrub, which looks for corruption, and in a cluster also healing. Call
     * at most once.
     */
    public void startScrub(ScrubOptions scrub) {
        SegmentScrubber started =
                new SegmentScrubber(
                        options.directory(),
                        store,
                        scrub,
                        /* isReplica= */ options.cluster() != null);
        scrubber = started;
        writers.startHealing(scrub.doubt(), started::onConfirmed);
    }

    /** Starts moving old segments to cold storage, with a grace period of one minute. Call once. */
    public void startArchive(ArchiveOptions archive) {
        startArchive(archive, ArchiveTiming.DEFAULT.grace());
    }

    /**
     * Starts moving old segments to cold storage in the background. Call at most once.
     *
     * @param grace how long a local file is kept after its copy has been verified
     */
    public void startArchive(ArchiveOptions archive, Duration grace) {
        Archiver started = new Archiver(store, device, archive, InstantSource.system(), grace);
        archiver = started;
        started.start();
    }

    @Override
    public ArchiveStatus archiveStatus() {
        Archiver running = archiver;
        return running == null ? ArchiveStatus.OFF : running.status();
    }

    @Override
    public boolean seesLatest() {
        return options.cluster() == null;
    }

    @Override
    public void readIndex(int partitionId, LatestEnd receiver) {
        writers.findLatestEnd(partitionId, receiver);
    }

    /**
     * @deprecated Use {@link #readIndex}.
     */
    @Deprecated
    @Override
    public void findLatestEnd(int partitionId, LatestEnd receiver) {
        readIndex(partitionId, receiver);
    }

    @Override
    public void awaitVisibleOnAllNodes(int partitionId, long end) {
        writers.showEverywhere(partitionId, end);
    }

    /**
     * @deprecated Use {@link #awaitVisibleOnAllNodes}.
     */
    @Deprecated
    @Override
    public void showEverywhere(int partitionId, long end) {
        awaitVisibleOnAllNodes(partitionId, end);
    }

    @Override
    public void onShow(IntConsumer listener) {
        writers.onShow(listener);
    }

    @Override
    public ConsistentSnapshot consistentSnapshot() throws IOException {
        return writers.cut();
    }

    @Internal
    @Override
    public ConsistentSnapshot snapshotOfAvailable() throws IOException {
        ConsistentSnapshot cut = writers.cutOfAvailable();
        List<Long> ends = new ArrayList<>(cut.ends());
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
                cut.storeId(), cut.segmentSizeBytes(), cut.features(), ends, cut.isOfOneInstant());
    }

    /**
     * @deprecated Use {@link #consistentSnapshot}.
     */
    @Deprecated
    @Override
    public ConsistentSnapshot cut() throws IOException {
        return consistentSnapshot();
    }

    @Override
    public @Nullable TopologyAdmin topology() {
        return writers.topology();
    }

    @Override
    public void resize(int nodeCount) throws IOException {
        Topology.checkNodeCount(nodeCount);
        writers.resize(nodeCount);
    }

    @Override
    public int index() {
        ClusterOptions cluster = options.cluster();
        return cluster == null ? -1 : cluster.nodeIndex();
    }

    @Override
    public int leaderElsewhere(int partitionId) {
        return writers.leaderElsewhere(partitionId);
    }

    @Override
    public int guaranteedReplicas() {
        return writers.guaranteedReplicas();
    }

    @Override
    public List<RecoveryOutcome> recoverPartitions(RecoveryRequest request) throws IOException {
        return writers.recoverPartitions(request);
    }

    @Internal
    @Override
    public void onRewind(RecoveryRequest.RewindReceiver receiver) {
        writers.onRewind(receiver);
    }

    @Override
    public @Nullable Fence fence() {
        return writers.fence();
    }

    @Override
    public String stall() {
        return writers.stall();
    }

    @Internal
    @Override
    public Availability availability() {
        return writers.availability();
    }

    @Override
    public List<NodeErasures> erasures(@Nullable StreamId streamId) {
        return writers.erasures(streamId);
    }

    @Override
    public @Nullable ClusterStatus clusterStatus() {
        return writers.clusterStatus();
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
    public boolean hasTooManyOrders(int partitionId) {
        return buckets.get(partitioning().bucketOf(partitionId)).state()
                        instanceof Bucket.Open(BucketStore open)
                && open.hasTooManyOrders();
    }

    @Override
    public @Nullable DeadlineService deadlines() {
        return writers.deadlines();
    }

    @Override
    public SegmentAges ages() {
        return ages;
    }

    @Override
    public long agedEnd(int partitionId, Duration age) throws IOException {
        long end =
                remote == null ? ages.agedEnd(partitionId, age) : remote.agedEnd(partitionId, age);
        return Math.min(end, reader.watermark(partitionId));
    }

    @Override
    public Map<Integer, Long> clockJumps() {
        Map<Integer, Long> jumps = new TreeMap<>();
        jumps.put(index(), ages.watch().jumpMillis());
        ClusterStatus status = clusterStatus();
        if (remote != null && status != null) {
            for (ClusterStatus.Member member : status.nodes()) {
                if (member.isUp() && member.index() != index()) {
                    jumps.put(member.index(), remote.clockJumpOn(member.index()));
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
    public DurationCounts syncTimes() {
        DurationCounts all = new DurationCounts();
        for (Bucket bucket : buckets) {
            if (bucket.state() instanceof Bucket.Open(BucketStore open)) {
                all.add(open.syncTimes());
            }
        }
        return all;
    }

    @Override
    public BackPressureCounts backPressure() {
        BackPressureCounts total = new BackPressureCounts();
        buckets.forEach(bucket -> total.add(bucket.backPressure()));
        return total;
    }

    @Override
    public ScrubStatus scrubStatus() {
        SegmentScrubber running = scrubber;
        return running == null ? ScrubStatus.OFF : running.status();
    }

    private final class CorruptionHandler implements DamageListener {
        @Override
        public void onPartitionFailed(int partitionId) {
            if (known != null) {
                known.onOffline(partitionId, reader.watermark(partitionId));
            }
            subscriptions.onBatch(partitioning().bucketOf(partitionId));
        }

        @Override
        public void onDamagedFrame(int bucketId, long frameLocation) {
            SegmentScrubber running = scrubber;
            if (running != null) {
                running.onDamagedFrame(bucketId, frameLocation);
            }
        }
    }

    @Override
    public Partitioning partitioning() {
        return store.partitioning();
    }

    @Override
    public KeyRule keyRule() {
        return writers.keyRule();
    }

    @Override
    public @Nullable Failure offer(AppendRequest request) {
        if (options.cluster() != null) {
            return writers.offer(request); // another node may accept the append
        }
        int partitionId = partitioning().partitionOf(request.partitionKey());
        int bucketId = partitioning().bucketOf(partitionId);
        return switch (buckets.get(bucketId).state()) {
            case Bucket.Open _ -> writers.offer(request);
            case Bucket.Loading loading -> loading.failureOf(partitionId);
            case Bucket.Failed failed -> failed.failureOf(partitionId);
        };
    }

    @Override
    public @Nullable Failure failureOf(int partitionId) {
        if (!partitioning().hasPartition(partitionId)) {
            return new Failure.NoSuchPartition(partitionId, partitioning().partitionCount());
        }
        KnownPartitions knownState = known;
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
            KnownPartitions knownState, int partitionId, @Nullable Failure failure) {
        if (knownState.isHere(partitionId)) {
            return failure;
        }
        if (knownState.isKnown(partitionId)) {
            return null; // served by its replicas on other nodes
        }
        return failure == null ? new Failure.PartitionUnreachable(partitionId) : failure;
    }

    @Internal
    @Override
    public @Nullable Failure localFailureOf(int partitionId) {
        return store.failureOf(partitionId) instanceof Failure.PartitionFailed failed
                ? failed
                : failureOf(partitionId);
    }

    @Internal
    @Override
    public HealingStatus healingStatus() {
        return store.healingStatus();
    }

    @Internal
    @Override
    public Device directory() {
        return device;
    }

    @Override
    public EventReader reader() {
        return reader;
    }

    @Override
    public Subscriptions subscriptions() {
        return subscriptions;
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

    private boolean isServedRemotely(int partitionId) {
        return known != null
                && (!known.isHere(partitionId) || known.routeOf(partitionId) == Route.FORWARDED);
    }

    @Internal
    public EventStore store() {
        return store;
    }

    /**
     * Makes a cluster node look for due deadlines, compactions and segment rolls now instead of
     * within a second, as after a step of its clock. Does not wait for that work.
     */
    @Internal
    public void runDueWork() {
        writers.runDueWork();
    }

    private Connectivity connectivity() {
        return writers.connectivity();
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
                writers.queued(status.bucketId()));
    }

    /**
     * Transfers this node's leaderships to other nodes where possible. The node keeps serving, and
     * clients that are disconnected afterwards find a leader immediately.
     */
    public void transferLeadership() {
        writers.letOthersLead();
    }

    /**
     * @deprecated Use {@link #transferLeadership}.
     */
    @Deprecated
    public void letOthersLead() {
        transferLeadership();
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
        writers.close();
        Archiver moving = archiver;
        if (moving != null) {
            moving.close();
        }
        try {
            SegmentScrubber running = scrubber;
            if (running != null) {
                running.stop();
            }
            subscriptions.close();
            Hello.Layout layout = nextLayout;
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
