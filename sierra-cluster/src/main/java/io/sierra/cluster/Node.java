package io.sierra.cluster;

import io.sierra.cluster.internal.LegacyAppends;
import io.sierra.cluster.subscription.Subscriptions;
import io.sierra.protocol.id.KeyRule;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.age.SegmentAges;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.archive.ArchiveStatus;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.concurrent.DurationCounts;
import io.sierra.storage.internal.BackPressureCounts;
import io.sierra.storage.read.EventReader;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/** One node of the event store, as its front end sees it. */
public interface Node extends AutoCloseable {

    /** Numbers of partitions and buckets. */
    Partitioning partitioning();

    /**
     * Rule by which streams have their partition keys. Unknown as long as the node has an empty
     * disk and has not joined its cluster.
     */
    default KeyRule keyRule() {
        return KeyRule.NAME;
    }

    /**
     * Hands an append to its partition. Never blocks. An implementation must override this method;
     * the default delegates to the deprecated overload, for implementations written against 0.1.0.
     *
     * @return null if the request was accepted and its sink will be told; otherwise why it was
     *     refused, and the sink will not be told
     */
    default @Nullable Failure offer(AppendRequest request) {
        return offer(LegacyAppends.toLegacy(request));
    }

    /**
     * @deprecated Use {@link #offer(AppendRequest)}.
     */
    @Deprecated
    default @Nullable Failure offer(io.sierra.cluster.AppendRequest request) {
        return offer(LegacyAppends.toCurrent(request));
    }

    /**
     * Reason why a partition cannot be read, or not yet ({@link Failure.PartitionLoading}), or null
     * if it can; there may be none of this id.
     */
    @Nullable Failure failureOf(int partitionId);

    /** Reader of confirmed events. */
    EventReader reader();

    Subscriptions subscriptions();

    /** The {@link io.sierra.storage.Features} that its store has now. */
    default Set<String> features() {
        return Set.of();
    }

    /** Status for operators; cheap enough to ask every second. */
    NodeStatus status();

    /**
     * Whether its readers see all that is confirmed anywhere. If not, {@link #readIndex} finds the
     * end of a partition.
     */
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

    /**
     * Blocks until readers here see all of a partition that is confirmed anywhere.
     *
     * @return null, or why its end cannot be found
     */
    default @Nullable Failure awaitLatestEnd(int partitionId) {
        if (seesLatest()) {
            return null;
        }
        CompletableFuture<@Nullable Failure> found = new CompletableFuture<>();
        readIndex(partitionId, (_, failure) -> found.complete(failure));
        return found.join();
    }

    /**
     * Blocks until readers on all other nodes see a partition up to an end that is confirmed. Nodes
     * that are down, silent for a second or of an older release are left out.
     *
     * @param end exclusive
     */
    default void awaitVisibleOnAllNodes(int partitionId, long end) {
        showEverywhere(partitionId, end);
    }

    /**
     * @deprecated Use {@link #awaitVisibleOnAllNodes}.
     */
    @Deprecated
    default void showEverywhere(int partitionId, long end) {}

    /**
     * Adds somebody who has to catch up with a partition before another node's {@link
     * #awaitVisibleOnAllNodes} ends.
     *
     * @param follower takes the id of the partition; may block
     */
    default void onShow(IntConsumer follower) {}

    /**
     * Finds the ends of all partitions, on any node, for a backup. Blocks.
     *
     * @throws IOException if that cannot be known now; the message says why
     */
    default ConsistentSnapshot consistentSnapshot() throws IOException {
        return cut();
    }

    /**
     * @deprecated Use {@link #consistentSnapshot}.
     */
    @Deprecated
    default ConsistentSnapshot cut() throws IOException {
        throw new IOException("this node does not support backups");
    }

    /**
     * Makes its cluster keep the partitions on so many nodes, as soon as those are up. Blocks for a
     * moment.
     *
     * @throws IllegalArgumentException if there cannot be so many; the message says why
     * @throws IOException if that is not possible now; the message says why
     */
    default void resize(int nodeCount) throws IOException {
        throw new IllegalArgumentException("this node is not part of a cluster");
    }

    /**
     * How far each node has carried out erasures. Blocks.
     *
     * @param streamId whose erasures count; null for all
     */
    default List<NodeErasures> erasures(@Nullable StreamId streamId) {
        return List.of();
    }

    /** How far this node has carried out the erasures that it has heard of. Asks no other node. */
    default EraseStatus eraseStatus() {
        return EraseStatus.NOTHING;
    }

    /** Time from an order to erase events until this node begins to write its files again. */
    default long eraseDelayMillis() {
        return 0;
    }

    /**
     * Whether the bucket of a partition here has too many orders for those of rules. Never blocks.
     */
    default boolean hasTooManyOrders(int partitionId) {
        return false;
    }

    /** Ages of its own segments, with the watch over its clock; null if it has none. */
    default @Nullable SegmentAges ages() {
        return null;
    }

    /**
     * Exclusive end of a partition's sequences that a majority of its voters have had for so long,
     * each by its own clock. A voter that is silent or doubts its clock has had none. Blocks.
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

    /** Whether this node leads a partition, as far as it knows. */
    default boolean leads(int partitionId) {
        return true;
    }

    /** Index of this node in its cluster; -1 if it is alone. */
    default int index() {
        return -1;
    }

    /** Index of another node that leads a partition; -1 if none does, as far as this one knows. */
    default int leaderElsewhere(int partitionId) {
        return -1;
    }

    /** Status of its cluster; null if it is alone. */
    default @Nullable ClusterStatus clusterStatus() {
        return null;
    }

    /**
     * Reason why it gets no new events that other nodes of its cluster have, such as a full disk;
     * empty if it does.
     */
    default String stall() {
        return "";
    }

    /** Durations of log syncs since the start. */
    default DurationCounts syncTimes() {
        return new DurationCounts();
    }

    /** Returns how many appends this node has rejected for back-pressure since startup. */
    default BackPressureCounts backPressure() {
        return new BackPressureCounts();
    }

    /** How much of this node's store is where. */
    default ArchiveStatus archiveStatus() {
        return ArchiveStatus.OFF;
    }

    default ScrubStatus scrubStatus() {
        return ScrubStatus.OFF;
    }

    /** Finishes accepted requests, makes them durable and closes the files. */
    @Override
    void close();
}
