package io.sierra.cluster;

import io.sierra.cluster.commit.CommitPublisher;
import io.sierra.cluster.commit.LeaderConnectivity;
import io.sierra.cluster.commit.WatchListener;
import io.sierra.cluster.config.CloneOptions;
import io.sierra.cluster.config.ClusterOptions;
import io.sierra.cluster.consistency.ConsistentCut;
import io.sierra.cluster.manager.NodeRuntime;
import io.sierra.cluster.membership.Handshake;
import io.sierra.cluster.node.ClusterNode;
import io.sierra.cluster.node.SharedComponents;
import io.sierra.cluster.node.StandaloneWritePath;
import io.sierra.cluster.node.StoreSeal;
import io.sierra.cluster.node.WritePath;
import io.sierra.cluster.remote.NodeReader;
import io.sierra.cluster.remote.PartitionMetadataCache;
import io.sierra.cluster.routing.ReadIndexCallback;
import io.sierra.cluster.status.NodeAvailability;
import io.sierra.cluster.status.StoreStatus;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.age.SegmentAges;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.archive.RestoreDrillArchiveGuard;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.bucket.CorruptionListener;
import io.sierra.storage.clone.CloneInstaller;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.deadline.DeadlineOptions;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.BackupRequestFiles;
import io.sierra.storage.meta.DataDirectory;
import io.sierra.storage.meta.DirectoryRole;
import io.sierra.storage.meta.RestoreState;
import io.sierra.storage.meta.StoreLineage;
import io.sierra.storage.meta.StoreLineageFile;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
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

    private final StoreEngine store;
    private final Device device;
    private final NodeReader reader;
    private final CommitPublisher commits;
    private final NodeMaintenance maintenance;
    private final WritePath writePath;
    private final StoreStatus storeStatus;

    /** The lineage and the drill mark of a standalone node. A cluster keeps its own. */
    private final StoreLineage standaloneLineage;

    private final boolean isStandaloneDrill;

    /** Shared by all reads that wait for every partition. */
    private final int[] partitionIds;

    /** Null on a standalone node. */
    private final @Nullable ClusterNode cluster;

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
        this.store = store;
        this.device = device;
        this.standaloneLineage = StoreLineageFile.ofSingleServer(device, store.metadata());
        this.isStandaloneDrill = RestoreDrillArchiveGuard.hasDrillMarker(device);
        this.partitionIds = IntStream.range(0, store.partitioning().partitionCount()).toArray();
        this.maintenance = new NodeMaintenance(options, store, device, this::cluster);
        SegmentAges ages = new SegmentAges(store, device, clock);
        ClusterOptions clusterOptions = options.cluster();
        if (clusterOptions == null) {
            this.reader = NodeReader.standalone(store.reader());
            this.commits = newCommitPublisher(WatchListener.NONE);
            store.setCorruptionListener(new CorruptionHandler(/* known= */ null));
            this.cluster = null;
            this.writePath =
                    new StandaloneWritePath(
                            options, store, device, commits::publishBatchCommitted, deadlines);
        } else {
            SharedComponents shared = SharedComponents.create(clusterOptions, store, device, ages);
            this.reader = shared.remote().reader();
            this.commits = newCommitPublisher(shared.remote().watchedPartitions());
            store.setCorruptionListener(new CorruptionHandler(shared.remote().metadataCache()));
            this.cluster =
                    new ClusterNode(
                            options,
                            store,
                            device,
                            shared,
                            commits::publishBatchCommitted,
                            deadlines,
                            zone,
                            clone,
                            NodeRuntime.ofSystem());
            this.writePath = cluster.writePath();
            cluster.cloneService().start();
        }
        for (Bucket bucket : store.buckets()) {
            bucket.setStateListener(() -> commits.publishBucketLoaded(bucket.bucketId()));
        }
        this.storeStatus =
                new LocalStoreStatus(
                        this,
                        options,
                        store,
                        writePath,
                        cluster,
                        maintenance,
                        ages,
                        recoveryMillis);
        this.backupRequests = cluster == null ? null : startBackupResponder(cluster, options);
    }

    private CommitPublisher newCommitPublisher(WatchListener watchListener) {
        return new CommitPublisher(
                this::offlineReason, this::availabilityVersion, this::connectivity, watchListener);
    }

    private BackupRequestResponder startBackupResponder(ClusterNode member, NodeOptions options) {
        BackupRequestResponder responder =
                new BackupRequestResponder(
                        this,
                        id ->
                                member.hasLocalReplica(id) && storeStatus.localFailureOf(id) == null
                                        ? store.reader().watermark(id)
                                        : -1,
                        new BackupRequestFiles(options.directory()));
        responder.start();
        return responder;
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
                DirectoryRole.requireMayRunStandalone(device);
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

    /** Sets the size of the cache of recently read streams. Call before the first read. */
    public void setReadCacheBytes(long bytes) {
        store.setReadCacheBytes(bytes);
    }

    /** Returns the background tasks, which do not run until the caller starts them. */
    public NodeMaintenance maintenance() {
        return maintenance;
    }

    public StoreEngine store() {
        return store;
    }

    @Override
    public StoreStatus storeStatus() {
        return storeStatus;
    }

    @Override
    public @Nullable ClusterNode cluster() {
        return cluster;
    }

    @Override
    public Device directory() {
        return device;
    }

    @Override
    public Partitioning partitioning() {
        return store.partitioning();
    }

    @Override
    public int[] partitionIds() {
        return partitionIds;
    }

    @Override
    public PartitionKeyRule keyRule() {
        return cluster != null && cluster.isAwaitingFirstJoin()
                ? PartitionKeyRule.UNKNOWN
                : store.partitionKeyRule();
    }

    @Override
    public Set<String> features() {
        return store.features();
    }

    @Override
    public RestoreState restoreState() {
        RestoreState state = store.restoreState().state();
        return cluster == null ? state.withReplicaWaitEnded() : state;
    }

    @Override
    public boolean changeRestoreState(UnaryOperator<RestoreState> change) throws IOException {
        return store.restoreState().update(change);
    }

    @Override
    public @Nullable StoreLineage lineage() {
        return cluster == null ? standaloneLineage : cluster.lineage();
    }

    @Override
    public boolean isDrill() {
        return cluster == null ? isStandaloneDrill : cluster.isDrill();
    }

    // ---- Appends and reads

    @Override
    public @Nullable Failure offer(AppendRequest request) {
        return StoreSeal.rejects(store, request) ? new Failure.Sealed() : writePath.offer(request);
    }

    @Override
    public NodeReader reader() {
        return reader;
    }

    @Override
    public CommitPublisher commits() {
        return commits;
    }

    @Override
    public CompletableFuture<@Nullable Failure> readBarrier(int[] ids) {
        CompletableFuture<@Nullable Failure> barrier = new CompletableFuture<>();
        if (cluster == null) {
            barrier.complete(null);
        } else {
            cluster.readBarriers().start(ids, barrier::complete);
        }
        return barrier;
    }

    @Override
    public void readIndex(int partitionId, ReadIndexCallback receiver) {
        if (cluster == null) {
            receiver.onResult(reader.watermark(partitionId), null);
        } else {
            cluster.readIndex(partitionId, receiver);
        }
    }

    @Override
    public @Nullable Failure awaitLatestEnd(int partitionId) {
        CompletableFuture<@Nullable Failure> found = new CompletableFuture<>();
        readIndex(partitionId, (_, failure) -> found.complete(failure));
        return found.join();
    }

    @Override
    public ConsistentCut takeCut(boolean skipsUnavailable) throws IOException {
        ConsistentCut cut =
                cluster == null
                        ? ConsistentCut.ofSingleServer(
                                store.metadata(), this::watermarks, store::features)
                        : cluster.takeCut(skipsUnavailable);
        return skipsUnavailable ? cut.withoutUnavailablePartitions(this::failureOf) : cut;
    }

    private List<Long> watermarks() {
        return IntStream.of(partitionIds).mapToObj(reader::watermark).toList();
    }

    // ---- Availability of the partitions

    @Override
    public @Nullable Failure failureOf(int partitionId) {
        if (!partitioning().hasPartition(partitionId)) {
            return new Failure.NoSuchPartition(partitionId, partitioning().partitionCount());
        }
        return cluster == null ? store.failureOf(partitionId) : cluster.failureOf(partitionId);
    }

    @Override
    public boolean isLeader(int partitionId) {
        return cluster == null || cluster.leaderOf(partitionId) == cluster.nodeIndex();
    }

    @Override
    public NodeAvailability availability() {
        return cluster == null ? NodeAvailability.STANDALONE : cluster.availability();
    }

    private LeaderConnectivity connectivity() {
        return cluster == null ? LeaderConnectivity.ALONE : cluster.leaderConnectivity();
    }

    /**
     * Returns why a partition cannot currently receive events, or null if it can. A bucket that has
     * stopped writing remains readable, but subscribers have nothing to wait for.
     */
    private @Nullable Failure offlineReason(int partitionId) {
        Failure failure = failureOf(partitionId);
        if (failure != null || (cluster != null && cluster.isServedRemotely(partitionId))) {
            return failure;
        }
        String reason = store.bucket(partitioning().bucketOf(partitionId)).failure();
        return reason == null ? null : new Failure.PartitionFailed(partitionId, reason);
    }

    /** Covers all that {@link #offlineReason} reads. */
    private long availabilityVersion() {
        for (Bucket bucket : store.buckets()) {
            if (!(bucket.state() instanceof Bucket.Open(BucketStore open) && open.isIntact())) {
                return CommitPublisher.NO_VERSION;
            }
        }
        return cluster == null ? 0 : cluster.availabilityVersion();
    }

    /** The store can report corruption before the node has joined its cluster. */
    private final class CorruptionHandler implements CorruptionListener {
        private final @Nullable PartitionMetadataCache known;

        CorruptionHandler(@Nullable PartitionMetadataCache known) {
            this.known = known;
        }

        @Override
        public void onPartitionFailed(int partitionId) {
            if (known != null) {
                known.onOffline(partitionId, reader.watermark(partitionId));
            }
            commits.publishBatchCommitted(partitioning().bucketOf(partitionId));
        }

        @Override
        public void onCorruptFrame(int bucketId, long frameLocation) {
            maintenance.onCorruptFrame(bucketId, frameLocation);
        }
    }

    // ---- Restart and shutdown

    /**
     * Lets an empty node adopt the partition count and segment size of the cluster that it joins.
     *
     * @param mayAdopt decides whether a layout is acceptable
     * @param restart called when the node must be closed and reopened to apply the layout
     */
    public void onLayoutMismatch(Predicate<Handshake.Layout> mayAdopt, Runnable restart) {
        if (cluster != null) {
            cluster.onLayoutMismatch(layout -> {
                if (nextLayout == null && mayAdopt.test(layout)) {
                    nextLayout = layout;
                    restart.run();
                }
            });
        }
    }

    /** Sets the callback that runs when the node must be closed and reopened to install a clone. */
    public void onCloneComplete(Runnable restart) {
        if (cluster != null) {
            var _ = cluster.cloneService().completion().thenRun(restart);
        }
    }

    @Override
    public void close() {
        if (backupRequests != null) {
            backupRequests.stop();
        }
        writePath.close();
        try {
            maintenance.stop();
            Handshake.Layout layout = nextLayout;
            if (cluster != null && cluster.cloneService().completion().isDone()) {
                install(cluster.cloneService().completion().resultNow());
            } else if (layout == null) {
                store.close();
            } else {
                store.closeAndRecreateWithLayout(
                        layout.partitionCount(), layout.segmentSizeBytes());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (IOException e) {
            LOG.error("failed to close the store; it will be recovered at the next startup", e);
        }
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
}
