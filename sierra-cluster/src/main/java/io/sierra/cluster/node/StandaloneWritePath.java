package io.sierra.cluster.node;

import io.sierra.cluster.NodeOptions;
import io.sierra.cluster.clone.CloneService;
import io.sierra.cluster.commit.LeaderConnectivity;
import io.sierra.cluster.consistency.ConsistentSnapshot;
import io.sierra.cluster.consistency.ReadBarriers;
import io.sierra.cluster.erasure.LocalErasureReporter;
import io.sierra.cluster.health.UserListTracker;
import io.sierra.cluster.membership.Handshake;
import io.sierra.cluster.membership.TopologyAdmin;
import io.sierra.cluster.partition.FencingReason;
import io.sierra.cluster.remote.ControlService;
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
import io.sierra.storage.agent.BucketAgent;
import io.sierra.storage.agent.BucketAgents;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.concurrent.FailFastThreadGroup;
import io.sierra.storage.deadline.DeadlineClock;
import io.sierra.storage.deadline.DeadlineOptions;
import io.sierra.storage.deadline.DeadlineService;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.read.EventReader;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The write path of a standalone node, which leads every partition and is its own quorum. */
public final class StandaloneWritePath implements WritePath {
    /**
     * How long {@link #consistentSnapshot} tries to find an instant at which no partition changes.
     */
    private static final long SNAPSHOT_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Partitioning partitioning;
    private final StoreEngine store;
    private final EventReader reader;
    private final BucketAgents agents;
    private final DeadlineService deadlines;
    private final FailFastThreadGroup threads;

    StandaloneWritePath(
            NodeOptions options,
            StoreEngine store,
            Device device,
            IntConsumer onBatch,
            DeadlineOptions deadlineOptions) {
        this.partitioning = store.partitioning();
        this.store = store;
        this.reader = store.reader();
        this.agents =
                new BucketAgents(
                        partitioning,
                        store.buckets(),
                        options.writerThreads(),
                        new BucketAgent.Options(
                                options.syncPolicy(),
                                options.syncInterval().toNanos(),
                                /* isEmbedded= */ false),
                        deadlineOptions.clock(),
                        onBatch,
                        FailFastThreadGroup::onBug);
        this.deadlines =
                new DeadlineService(
                        store.buckets().stream().map(Bucket::deadlines).toList(),
                        partitioning,
                        store.reader(),
                        device,
                        store.restoreState()::state,
                        deadlineOptions,
                        DeadlineClock.Peers.NONE,
                        store.readCacheBudget());
        this.threads = new FailFastThreadGroup("sierra-bucket", agents.all());
    }

    @Override
    public @Nullable Failure offer(AppendRequest request) {
        return agents.offer(request);
    }

    @Override
    public DeadlineService deadlines() {
        return deadlines;
    }

    @Override
    public PartitionKeyRule keyRule() {
        return store.keyRule();
    }

    @Override
    public int queued(int bucketId) {
        return agents.of(bucketId).queued();
    }

    @Override
    public void readIndex(int partitionId, ReadIndexCallback receiver) {
        receiver.found(reader.watermark(partitionId), null);
    }

    @Override
    public ConsistentSnapshot consistentSnapshot() throws IOException {
        return snapshotOf(store.meta(), this::ends, store::features);
    }

    @Override
    public ConsistentSnapshot snapshotOfAvailable() throws IOException {
        return consistentSnapshot();
    }

    /**
     * Reads the ends until two consecutive reads match, which proves that they held at one instant.
     * Continuous appends to many partitions can prevent a match.
     *
     * @param features read last, because a feature is enabled before the first event that needs it
     */
    public static ConsistentSnapshot snapshotOf(
            StoreMetadata meta, Supplier<List<Long>> ends, Supplier<Set<String>> features) {
        long start = System.nanoTime();
        List<Long> last = ends.get();
        boolean isOfOneInstant = false;
        while (!isOfOneInstant && System.nanoTime() - start < SNAPSHOT_TIMEOUT_NANOS) {
            List<Long> next = ends.get();
            isOfOneInstant = next.equals(last);
            last = next;
        }
        return new ConsistentSnapshot(
                meta.storeId(), meta.segmentSizeBytes(), features.get(), last, isOfOneInstant);
    }

    private List<Long> ends() {
        return IntStream.range(0, partitioning.partitionCount())
                .mapToObj(reader::watermark)
                .toList();
    }

    @Override
    public void resize(int nodeCount) {
        throw new IllegalArgumentException(
                "this is a single-node server: to form a cluster, restart it with --node-index 0 --node-count %d"
                        .formatted(nodeCount));
    }

    @Override
    public List<NodeErasureStatus> erasures(@Nullable StreamId streamId) {
        try {
            return List.of(
                    new NodeErasureStatus(
                            0, LocalErasureReporter.of(store, streamId), /* problem= */ ""));
        } catch (IOException e) {
            return List.of(NodeErasureStatus.unknown(0, e));
        }
    }

    @Override
    public LeaderConnectivity connectivity() {
        return LeaderConnectivity.ALONE;
    }

    @Override
    public void startHealing(Duration recheck, Consumer<String> onCorruption) {}

    @Override
    public @Nullable CloneService cloning() {
        return null;
    }

    @Override
    public @Nullable TopologyAdmin topology() {
        return null;
    }

    @Override
    public @Nullable ReadBarriers readBarriers() {
        return null;
    }

    @Override
    public void awaitVisibleOnAllNodes(int partitionId, long end) {}

    @Override
    public @Nullable UserListTracker userList() {
        return null;
    }

    @Override
    public @Nullable ControlService control() {
        return null;
    }

    @Override
    public void onShow(IntConsumer listener) {}

    @Override
    public List<QuorumRecoveryOutcome> recoverPartitions(QuorumRecoveryRequest request) {
        throw new IllegalArgumentException("this node is not part of a cluster");
    }

    @Override
    public void onRewind(QuorumRecoveryRequest.RewindReceiver receiver) {}

    @Override
    public @Nullable FencingReason fence() {
        return null;
    }

    @Override
    public int leaderElsewhere(int partitionId) {
        return -1;
    }

    @Override
    public int guaranteedReplicas() {
        return 1;
    }

    @Override
    public NodeAvailability availability() {
        return NodeAvailability.STANDALONE;
    }

    @Override
    public String stall() {
        return "";
    }

    @Override
    public void onOtherLayout(Consumer<Handshake.Layout> listener) {}

    @Override
    public void runDueWork() {}

    @Override
    public @Nullable ClusterStatus clusterStatus() {
        return null;
    }

    @Override
    public void transferLeadership() {}

    @Override
    public void close() {
        agents.close();
        threads.join();
        deadlines.close();
    }
}
