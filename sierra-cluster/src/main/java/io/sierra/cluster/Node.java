package io.sierra.cluster;

import io.sierra.cluster.internal.Availability;
import io.sierra.cluster.internal.CloneProgress;
import io.sierra.cluster.internal.LegacyAppendAdapter;
import io.sierra.cluster.internal.RecoveryOutcome;
import io.sierra.cluster.internal.RecoveryRequest;
import io.sierra.cluster.membership.internal.TopologyAdmin;
import io.sierra.cluster.partition.internal.Fence;
import io.sierra.cluster.subscription.Subscriptions;
import io.sierra.protocol.id.KeyRule;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.internal.Internal;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.age.SegmentAges;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.archive.ArchiveStatus;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.concurrent.DurationCounts;
import io.sierra.storage.deadline.internal.DeadlineService;
import io.sierra.storage.internal.BackPressureCounts;
import io.sierra.storage.internal.CompressionStatus;
import io.sierra.storage.internal.HealingStatus;
import io.sierra.storage.internal.ReplicaCopyProgress;
import io.sierra.storage.io.Device;
import io.sierra.storage.read.EventReader;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/** One node of the event store: the interface through which the server appends and reads. */
public interface Node extends AutoCloseable {

    Partitioning partitioning();

    /** Returns how stream ids map to partition keys; unknown until an empty node has joined. */
    default KeyRule keyRule() {
        return KeyRule.NAME;
    }

    /**
     * Submits an append to its partition. Never blocks. An implementation must override this
     * method; the default delegates to the deprecated overload, for implementations written against
     * 0.1.0.
     *
     * @return null if the request was accepted, in which case its sink receives the result;
     *     otherwise the rejection, and the sink is not called
     */
    default @Nullable Failure offer(AppendRequest request) {
        return offer(LegacyAppendAdapter.toLegacy(request));
    }

    /**
     * @deprecated Use {@link #offer(AppendRequest)}.
     */
    @Deprecated
    default @Nullable Failure offer(io.sierra.cluster.AppendRequest request) {
        return offer(LegacyAppendAdapter.toCurrent(request));
    }

    /** Returns why a partition is unreadable (offline, loading, nonexistent), or null. */
    @Nullable Failure failureOf(int partitionId);

    /** Like {@link #failureOf}, but also reports an offline replica whose reads are forwarded. */
    @Internal
    default @Nullable Failure localFailureOf(int partitionId) {
        return failureOf(partitionId);
    }

    /** Returns the corruption on this node, and what resolves it. */
    @Internal
    default HealingStatus healingStatus() {
        return HealingStatus.NONE;
    }

    /** Returns the reader of committed events. */
    EventReader reader();

    Subscriptions subscriptions();

    /** Returns the {@link io.sierra.storage.Features} currently enabled in the store. */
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
    default void readIndex(int partitionId, LatestEnd receiver) {
        findLatestEnd(partitionId, receiver);
    }

    /**
     * @deprecated Use {@link #readIndex}.
     */
    @Deprecated
    default void findLatestEnd(int partitionId, LatestEnd receiver) {
        receiver.found(reader().watermark(partitionId), null);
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
     * that are down, do not respond within a second, or run an older release.
     *
     * @param end exclusive end sequence
     */
    default void awaitVisibleOnAllNodes(int partitionId, long end) {
        showEverywhere(partitionId, end);
    }

    /**
     * @deprecated Use {@link #awaitVisibleOnAllNodes}.
     */
    @Deprecated
    default void showEverywhere(int partitionId, long end) {}

    /** Adds a listener that gets the partition id before this node confirms a read barrier. */
    default void onShow(IntConsumer listener) {}

    /** Returns the ends of all partitions for a backup, or throws with the reason. Blocks. */
    default ConsistentSnapshot consistentSnapshot() throws IOException {
        return cut();
    }

    /**
     * Like {@link #consistentSnapshot}, but the end of a partition is -1 if it is loading or has no
     * leader, and -2 if it is offline.
     */
    @Internal
    default ConsistentSnapshot snapshotOfAvailable() throws IOException {
        return consistentSnapshot();
    }

    /**
     * @deprecated Use {@link #consistentSnapshot}.
     */
    @Deprecated
    default ConsistentSnapshot cut() throws IOException {
        throw new IOException("this node does not support backups");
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

    /**
     * Recovers the partitions without a quorum. Blocks, and throws like {@link #resize}. Not public
     * API.
     */
    default List<RecoveryOutcome> recoverPartitions(RecoveryRequest request) throws IOException {
        throw new IllegalArgumentException("this node is not part of a cluster");
    }

    /** Sets the receiver of the rewinds that other nodes begin in a recovery. */
    @Internal
    default void onRewind(RecoveryRequest.RewindReceiver receiver) {}

    /** Returns why this node must not serve clients, or null. Not public API. */
    default @Nullable Fence fence() {
        return null;
    }

    /** Returns each node's erasure progress for a stream, or for all streams if null. Blocks. */
    default List<NodeErasures> erasures(@Nullable StreamId streamId) {
        return List.of();
    }

    /** Returns the progress of erasures on this node, without contacting other nodes. */
    default EraseStatus eraseStatus() {
        return EraseStatus.NOTHING;
    }

    /** Returns the sizes of this node's compressed segments, and the remaining work. */
    @Internal
    default CompressionStatus compressionStatus() {
        return CompressionStatus.NONE;
    }

    /** Returns how fast this node receives history from other nodes, and why it pauses. */
    @Internal
    default ReplicaCopyProgress.Reading copyReading() {
        return ReplicaCopyProgress.Reading.IDLE;
    }

    /** Returns null unless this node is copying another node's files. */
    @Internal
    default @Nullable CloneProgress cloneProgress() {
        return null;
    }

    /** Returns the delay between a tombstone and the start of compaction on this node. */
    default long eraseDelayMillis() {
        return 0;
    }

    /** Returns true if so many tombstones await compaction that retention should pause. */
    default boolean hasTooManyOrders(int partitionId) {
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
     * The unconfirmed clock jumps in milliseconds, by node index. Nodes that are down, do not
     * answer or run 0.2.0 are omitted. Blocks.
     */
    default Map<Integer, Long> clockJumps() {
        return Map.of();
    }

    /** Returns the zones and node operations; null for a standalone node. Not public API. */
    default @Nullable TopologyAdmin topology() {
        return null;
    }

    /** Returns the service that fires deadlines; null if there is none. */
    @Internal
    default @Nullable DeadlineService deadlines() {
        return null;
    }

    /** Returns true if this node believes that it leads the partition. */
    default boolean leads(int partitionId) {
        return true;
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
    default @Nullable ClusterStatus clusterStatus() {
        return null;
    }

    /** Returns why replication to this node is stalled, such as a full disk; empty if it is not. */
    default String stall() {
        return "";
    }

    /** Returns what keeps this node from giving complete answers. */
    @Internal
    default Availability availability() {
        return Availability.STANDALONE;
    }

    /** Returns the durations of log syncs since startup. */
    default DurationCounts syncTimes() {
        return new DurationCounts();
    }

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
    @Internal
    default @Nullable Device directory() {
        return null;
    }
}
