package io.sierra.cluster;

import io.sierra.cluster.commit.CommitPublisher;
import io.sierra.cluster.consistency.ConsistentSnapshot;
import io.sierra.cluster.consistency.ReadBarriers;
import io.sierra.cluster.health.UserListTracker;
import io.sierra.cluster.membership.TopologyAdmin;
import io.sierra.cluster.partition.FencingReason;
import io.sierra.cluster.routing.ReadIndexCallback;
import io.sierra.cluster.scrub.ScrubStatus;
import io.sierra.cluster.status.CloneProgress;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.NodeAvailability;
import io.sierra.cluster.status.NodeErasureStatus;
import io.sierra.cluster.status.NodeStatus;
import io.sierra.cluster.status.QuorumRecoveryOutcome;
import io.sierra.cluster.status.QuorumRecoveryRequest;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.age.SegmentAges;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.archive.ArchiveStatus;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.compaction.CompressionStatus;
import io.sierra.storage.deadline.DeadlineService;
import io.sierra.storage.healing.HealingStatus;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.RestoreState;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.resources.ReplicaCopyProgress;
import io.sierra.storage.write.BackPressureCounts;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntConsumer;
import java.util.function.LongConsumer;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** One node of the event store: the interface through which the server appends and reads. */
public interface Node extends AutoCloseable {

    Partitioning partitioning();

    /** Returns the ids of all partitions, in an array that callers must not modify. */
    default int[] partitionIds() {
        return IntStream.range(0, partitioning().partitionCount()).toArray();
    }

    /** Returns how stream ids map to partition keys; unknown until an empty node has joined. */
    default PartitionKeyRule keyRule() {
        return PartitionKeyRule.NAME;
    }

    /**
     * Submits an append to its partition. Never blocks.
     *
     * @return null if the request was accepted, in which case its sink receives the result;
     *     otherwise the rejection, and the sink is not called
     */
    @Nullable Failure offer(AppendRequest request);

    /** Returns why a partition is unreadable (offline, loading, nonexistent), or null. */
    @Nullable Failure failureOf(int partitionId);

    /** Like {@link #failureOf}, but also reports an offline replica whose reads are forwarded. */
    default @Nullable Failure localFailureOf(int partitionId) {
        return failureOf(partitionId);
    }

    /** Returns the corruption on this node, and what resolves it. */
    default HealingStatus healingStatus() {
        return HealingStatus.NONE;
    }

    /** Returns the reader of committed events. */
    EventReader reader();

    /** Returns the source of notifications for consumers that wait for new events. */
    CommitPublisher commits();

    /** Returns the {@link io.sierra.storage.meta.FormatFeatures} currently enabled in the store. */
    default Set<String> features() {
        return Set.of();
    }

    /** Returns the node's status for monitoring. Cheap enough to call every second. */
    NodeStatus status();

    /** Returns true if local reads are never stale, so that {@link #readIndex} is unnecessary. */
    default boolean seesLatest() {
        return true;
    }

    /**
     * Performs a read-index request: finds the latest committed end of a partition, and lets local
     * readers see up to that end. Never blocks.
     */
    default void readIndex(int partitionId, ReadIndexCallback receiver) {
        receiver.found(reader().watermark(partitionId), null);
    }

    /** Returns the means to make reads current; null if this node {@link #seesLatest}. */
    default @Nullable ReadBarriers readBarriers() {
        return null;
    }

    /**
     * Starts a read barrier. Never blocks.
     *
     * @return completes on any thread: with null once local readers see all events of the
     *     partitions that were acknowledged on any node before this call, or else with the first
     *     failure
     */
    default CompletableFuture<@Nullable Failure> readBarrier(int[] partitionIds) {
        CompletableFuture<@Nullable Failure> barrier = new CompletableFuture<>();
        ReadBarriers barriers = readBarriers();
        if (barriers == null) {
            barrier.complete(null);
        } else {
            barriers.start(partitionIds, barrier::complete);
        }
        return barrier;
    }

    /** Blocks until local reads of a partition are up to date; returns a failure, or null. */
    default @Nullable Failure awaitLatestEnd(int partitionId) {
        if (seesLatest()) {
            return null;
        }
        CompletableFuture<@Nullable Failure> found = new CompletableFuture<>();
        readIndex(partitionId, (_, failure) -> found.complete(failure));
        return found.join();
    }

    /**
     * Blocks until readers on all other nodes see a partition up to a committed end. Skips nodes
     * that are down or do not respond within a second.
     *
     * @param end exclusive end sequence
     */
    default void awaitVisibleOnAllNodes(int partitionId, long end) {}

    /**
     * Adds a listener that gets the partition id before this node answers another node's {@link
     * #awaitVisibleOnAllNodes}.
     */
    default void onShow(IntConsumer listener) {}

    /** Returns the tracker of all nodes' user lists; null for a standalone node. */
    default @Nullable UserListTracker userList() {
        return null;
    }

    /** Returns the ends of all partitions for a backup, or throws with the reason. Blocks. */
    default ConsistentSnapshot consistentSnapshot() throws IOException {
        throw new IOException("this node does not support backups");
    }

    /**
     * Like {@link #consistentSnapshot}, but the end of a partition is -1 if it is loading or has no
     * leader, and -2 if it is offline.
     */
    default ConsistentSnapshot snapshotOfAvailable() throws IOException {
        return consistentSnapshot();
    }

    /**
     * Sets the target cluster size. Partitions move once all target nodes are up. Blocks briefly.
     *
     * @throws IllegalArgumentException if the node count is invalid; the message says why
     * @throws IOException if the cluster cannot currently be resized; the message says why
     */
    default void resize(int nodeCount) throws IOException {
        throw new IllegalArgumentException("this node is not part of a cluster");
    }

    /** Recovers the partitions without a quorum. Blocks, and throws like {@link #resize}. */
    default List<QuorumRecoveryOutcome> recoverPartitions(QuorumRecoveryRequest request)
            throws IOException {
        throw new IllegalArgumentException("this node is not part of a cluster");
    }

    /** Sets the receiver of the rewinds that other nodes begin in a recovery. */
    default void onRewind(QuorumRecoveryRequest.RewindReceiver receiver) {}

    /** Returns why this node must not serve clients, or null. */
    default @Nullable FencingReason fence() {
        return null;
    }

    /** Returns each node's erasure progress for a stream, or for all streams if null. Blocks. */
    default List<NodeErasureStatus> erasures(@Nullable StreamId streamId) {
        return List.of();
    }

    /** Returns the progress of erasures on this node, without contacting other nodes. */
    default EraseStatus eraseStatus() {
        return EraseStatus.NOTHING;
    }

    /** Returns the sizes of this node's compressed segments, and the remaining work. */
    default CompressionStatus compressionStatus() {
        return CompressionStatus.NONE;
    }

    /** Returns how fast this node receives history from other nodes, and why it pauses. */
    default ReplicaCopyProgress.Reading copyReading() {
        return ReplicaCopyProgress.Reading.IDLE;
    }

    /** Returns null unless this node is copying another node's files. */
    default @Nullable CloneProgress cloneProgress() {
        return null;
    }

    /** Returns the delay between a tombstone and the start of compaction on this node. */
    default long eraseDelayMillis() {
        return 0;
    }

    /** Returns true if so many tombstones await compaction that retention should pause. */
    default boolean hasTooManyTombstones(int partitionId) {
        return false;
    }

    /** Returns the tracker of local segment ages and clock jumps; null if there is none. */
    default @Nullable SegmentAges ages() {
        return null;
    }

    /**
     * Returns the exclusive end of the sequences that a quorum has stored for at least {@code age},
     * each voter by its own clock. Voters that are silent or suspect a clock jump do not count.
     * Blocks.
     */
    default long agedEnd(int partitionId, Duration age) throws IOException {
        return 0;
    }

    /**
     * The unconfirmed clock jumps in milliseconds, by node index. Nodes that are down or do not
     * answer are omitted. Blocks.
     */
    default Map<Integer, Long> clockJumps() {
        return Map.of();
    }

    /** Returns true if this node has a replica of every partition. Cheap. */
    default boolean hasAllPartitions() {
        return true;
    }

    /** Returns the zones and node operations; null for a standalone node. */
    default @Nullable TopologyAdmin topology() {
        return null;
    }

    /** Returns the service that fires deadlines; null if there is none. */
    default @Nullable DeadlineService deadlines() {
        return null;
    }

    /** Returns whether the store was restored or replaced, and what follows from that. */
    default RestoreState restoreState() {
        return RestoreState.INITIAL;
    }

    /**
     * Durably changes the {@link #restoreState}, which the other nodes then adopt. Blocks.
     *
     * @return false if the change had no effect
     */
    default boolean changeRestoreState(UnaryOperator<RestoreState> change) throws IOException {
        throw new IOException("this node has no data directory");
    }

    /** Returns true if this node believes that it leads the partition. */
    default boolean leads(int partitionId) {
        return true;
    }

    /** Returns true if this node knows a leader of the partition, which may be this node. */
    default boolean knowsLeaderOf(int partitionId) {
        return leads(partitionId) || leaderElsewhere(partitionId) >= 0;
    }

    /** Returns the index of this node in its cluster; -1 if standalone. */
    default int index() {
        return -1;
    }

    /** Returns the node index of a partition's leader; -1 if unknown or if this node leads. */
    default int leaderElsewhere(int partitionId) {
        return -1;
    }

    /**
     * Returns a lower bound on the number of replicas, including the leader, that store each
     * committed event of any partition. Never blocks.
     */
    default int guaranteedReplicas() {
        return 1;
    }

    /** Returns the status of the cluster; null if standalone. */
    @Nullable ClusterStatus clusterStatus();

    /** Returns why replication to this node is stalled, such as a full disk; empty if it is not. */
    default String stall() {
        return "";
    }

    /** Returns what keeps this node from giving complete answers. */
    default NodeAvailability availability() {
        return NodeAvailability.STANDALONE;
    }

    /**
     * Sets the listener that receives the duration of each log sync, in nanoseconds. The writer
     * threads call it, so it must return quickly.
     */
    default void onSync(LongConsumer listener) {}

    /** Returns how many appends this node has rejected for back-pressure since startup. */
    default BackPressureCounts backPressure() {
        return new BackPressureCounts();
    }

    /** Returns how much of the store is on local disk and how much in cold storage. */
    default ArchiveStatus archiveStatus() {
        return ArchiveStatus.OFF;
    }

    default ScrubStatus scrubStatus() {
        return ScrubStatus.OFF;
    }

    /** Finishes accepted requests, makes them durable and closes the files. */
    @Override
    void close();

    /** Returns the data directory; null if the node has none. */
    default @Nullable Device directory() {
        return null;
    }
}
