package io.sierra.cluster.remote;

import io.sierra.cluster.partition.Member;
import io.sierra.cluster.replica.ReplicaStateTable;
import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.routing.PeerMessageSender;
import io.sierra.cluster.transport.MessageKinds;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.read.EventReader;
import java.io.IOException;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The entry point for reads across nodes. It owns the components that read partitions from other
 * nodes, serve their reads and exchange partition metadata, and dispatches incoming messages to
 * them.
 */
public final class RemoteReadManager implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RemoteReadManager.class);

    /** Maximum wait for a slightly lagging replica to catch up. */
    private static final long LAG_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final int ownNode;
    private final Partitioning partitioning;
    private final PartitionMetadataCache known;
    private final PartitionMetadataBroadcaster metadata;
    private final WatchedPartitions watched;
    private final RemoteReadClient others;
    private final RemoteReadService service;
    private final ClusterReader reader;
    @Published private volatile Listener listener = new Listener() {};

    /** Listener for partition metadata from other nodes. Its methods must not block. */
    public interface Listener {
        /** Called when the committed end of a partition advances. */
        default void onEnd(int partitionId) {}

        /** Called when a partition's leader changes or first becomes known. */
        default void onLeaderChanged(int partitionId) {}

        /** Called when a CONFIG entry that the local log lacks has removed this node. */
        default void onLeftOut(int partitionId, long configurationIndex) {}
    }

    /** Supplies this node's erasure progress. May block on other nodes. */
    @FunctionalInterface
    public interface ErasuresHere {
        /**
         * Returns the erasure progress of a stream, or of all streams if the id is null.
         *
         * @param ends exclusive ends of the partitions in which this node is believed to vote
         * @throws IOException if this node may have missed tombstones; the message says why
         */
        EraseStatus status(Map<Integer, Long> ends, @Nullable StreamId streamId) throws IOException;
    }

    /** Supplies the ages of the events on this node. */
    @FunctionalInterface
    public interface AgesHere {
        /** Returns the exclusive end of the sequences stored locally for at least {@code age}. */
        long agedEnd(int partitionId, Duration age) throws IOException;
    }

    /** Handles another node's {@link #showOn} on this node. */
    @FunctionalInterface
    public interface ShowHere {
        /** Blocks until local readers see a partition up to this committed, exclusive end. */
        void upTo(int partitionId, long end);
    }

    /**
     * Creates the remote-read components of a node.
     *
     * @param table state of the local replicas
     * @param store reader of the local store
     * @param failures returns why a partition is unavailable locally, or null
     * @param timeout how long a read waits for other nodes
     */
    public RemoteReadManager(
            Member self,
            Partitioning partitioning,
            ReplicaStateTable table,
            EventReader store,
            IntFunction<@Nullable Failure> failures,
            PeerMessageSender sender,
            Duration timeout) {
        this(
                self,
                partitioning,
                table,
                store,
                failures,
                sender,
                timeout,
                ResponseMemoryLimiter.ofHeap());
    }

    RemoteReadManager(
            Member self,
            Partitioning partitioning,
            ReplicaStateTable table,
            EventReader store,
            IntFunction<@Nullable Failure> failures,
            PeerMessageSender sender,
            Duration timeout,
            ResponseMemoryLimiter budget) {
        int partitionCount = partitioning.partitionCount();
        this.ownNode = self.node();
        this.partitioning = partitioning;
        this.known = new PartitionMetadataCache(self, table, partitionCount, failures);
        this.metadata =
                new PartitionMetadataBroadcaster(
                        self.node(), partitionCount, table, known, store, sender);
        this.watched = new WatchedPartitions(partitionCount, known::isHere);
        this.others = new RemoteReadClient(known, sender, budget);
        this.service =
                new RemoteReadService(
                        store,
                        id ->
                                known.isInConflict(id)
                                        ? new Failure.PartitionUnreachable(id)
                                        : failures.apply(id),
                        partitionCount,
                        sender);
        this.reader =
                new ClusterReader(
                        partitioning,
                        store,
                        failures,
                        known,
                        others,
                        timeout,
                        id -> listener.onEnd(id));
    }

    public void beginIncarnation(Member member) {
        known.beginIncarnation(member);
    }

    public void listen(Listener newListener) {
        listener = newListener;
    }

    /** Sets the handler for erasure progress requests. Call before messages arrive. */
    public void answerErasuresBy(ErasuresHere erasures) {
        service.answerErasuresBy(erasures);
    }

    /** Sets the handler for other nodes' {@link #showOn} requests. Call before messages arrive. */
    public void showBy(ShowHere show) {
        service.showBy(show);
    }

    /**
     * Waits until another node's readers see a partition up to a committed, exclusive end. Gives up
     * if that node is silent; it then catches up on its own.
     */
    public void showOn(int node, int partitionId, long end) {
        try {
            ReadRequest request =
                    new ReadRequest.MakeVisible(new ReadRequest.PartitionBound(partitionId, end));
            if (others.ask(node, request) instanceof ReadResponse.Unavailable(String reason)) {
                LOG.debug(
                        "new events of partition {} will become visible on another node with a"
                                + " delay: {}",
                        partitionId,
                        reason);
            }
        } catch (IOException e) {
            LOG.debug(
                    "new events of partition {} will become visible on another node with a delay:"
                            + " {}",
                    partitionId,
                    e.getMessage());
        }
    }

    /** Sets the handler for {@link #agedEnd} requests. Call before messages arrive. */
    public void answerAgesBy(AgesHere ages) {
        service.answerAgesBy(ages);
    }

    /** Returns the exclusive end of the sequences that a quorum has stored for {@code age}. */
    public long agedEnd(int partitionId, Duration age) {
        ReadRequest request = new ReadRequest.AgedEnd(partitionId, age.toMillis());
        long[] ends =
                known.viewOf(partitionId).voters().stream()
                        .mapToLong(voter -> numberFrom(voter.node(), request))
                        .sorted()
                        .toArray();
        return ends.length == 0 ? 0 : ends[(ends.length - 1) / 2];
    }

    /** Sets the source of {@link #clockJumpOn} for this node. Call it before messages arrive. */
    public void answerClockJumpBy(LongSupplier jumpMillis) {
        service.answerClockJumpBy(jumpMillis);
    }

    /** The unconfirmed jump of a node's clock in milliseconds; 0 if it reports none. Blocks. */
    public long clockJumpOn(int node) {
        return numberFrom(node, new ReadRequest.ClockJump());
    }

    /** Returns the numeric response of a node, which may be this node; 0 if it does not respond. */
    private long numberFrom(int node, ReadRequest request) {
        try {
            ReadResponse answer =
                    node == ownNode ? service.serveLocally(request) : others.ask(node, request);
            if (answer instanceof ReadResponse.Found found) {
                return found.value();
            }
            LOG.debug("node {} could not serve the request {}: {}", node, request, answer);
        } catch (IOException e) {
            LOG.debug("node {} could not serve the request {}: {}", node, request, e.getMessage());
        }
        return 0;
    }

    public EventReader reader() {
        return reader;
    }

    /**
     * Returns the erasure progress of any node, which responds only once it has all tombstones.
     *
     * @param ends exclusive ends of all partitions
     * @param streamId the stream whose erasures to report; null for all streams
     * @throws IOException if the node does not respond; the message says why
     */
    public EraseStatus erasuresOn(int node, List<Long> ends, @Nullable StreamId streamId)
            throws IOException {
        List<ReadRequest.PartitionBound> parts =
                IntStream.range(0, ends.size())
                        .filter(id -> known.isVoter(node, id))
                        .mapToObj(id -> new ReadRequest.PartitionBound(id, ends.get(id)))
                        .toList();
        ReadRequest.ErasureProgress request = new ReadRequest.ErasureProgress(parts, streamId);
        long since = System.nanoTime();
        while (true) {
            switch (node == ownNode ? service.serveLocally(request) : others.ask(node, request)) {
                case ReadResponse.Found found -> {
                    return EraseStatusCodec.read(new MessageReader(found.events()));
                }
                case ReadResponse.Unavailable(String reason) -> {
                    if (System.nanoTime() - since > LAG_NANOS) {
                        throw new IOException(reason);
                    }
                    LockSupport.parkNanos(LAG_NANOS / 10);
                }
                case ReadResponse.TooLarge unexpected ->
                        throw new IOException("unexpected response: " + unexpected);
            }
        }
    }

    RemoteReadClient client() {
        return others;
    }

    public PartitionMetadataCache known() {
        return known;
    }

    /** Handles a metadata, read request or read response message. Never blocks. */
    public void onMessage(int node, byte[] message) {
        MessageReader in = new MessageReader(message);
        try {
            switch (in.code()) {
                case MessageKinds.METADATA -> {
                    while (in.hasMore()) {
                        onMetadata(PartitionMetadata.read(in));
                    }
                }
                case MessageKinds.READ -> service.onRequest(node, in);
                default -> others.onResponse(node, in);
            }
        } catch (RuntimeException e) {
            LOG.warn("cannot decode a message from node {}: {}", node, e.toString());
        }
    }

    private void onMetadata(PartitionMetadata received) {
        boolean isLeaderless = received.partitionId() < 0;
        PartitionMetadata reported = isLeaderless ? received.withInvertedId() : received;
        int partitionId = reported.partitionId();
        if (!partitioning.hasPartition(partitionId)) {
            return;
        }
        // Raise the end first, because readers trust the end as soon as the partition is known.
        boolean hasAdvanced = known.raiseEnd(partitionId, reported.end());
        if (isLeaderless) {
            known.onLeaderless(reported);
        } else if (known.onMetadata(reported)) {
            listener.onLeaderChanged(partitionId);
        }
        if (hasAdvanced) {
            listener.onEnd(partitionId);
        } else if (known.isLeftOut(partitionId)) { // need not be reported with every message
            listener.onLeftOut(partitionId, reported.configurationIndex());
        }
    }

    /** Records a partition's committed, exclusive end, as reported by its leader. */
    public void onEnd(int partitionId, long end) {
        if (known.raiseEnd(partitionId, end)) {
            listener.onEnd(partitionId);
        }
    }

    /** Records that a node has connected or appears to be down. */
    public void onNode(int node, boolean isUp) {
        known.onNode(node, isUp);
        metadata.onNode(node, isUp);
        if (!isUp) {
            others.onGone(node);
        }
    }

    /** Returns the partitions that consumers on this node watch. */
    public WatchedPartitions watched() {
        return watched;
    }

    /**
     * Records the partitions that another node watches.
     *
     * @param partitionIds null if the node does not report them, and may therefore watch any
     */
    public void onWatched(int node, @Nullable BitSet partitionIds) {
        metadata.onWatched(node, partitionIds == null ? allPartitionIds() : partitionIds);
    }

    private BitSet allPartitionIds() {
        BitSet all = new BitSet();
        all.set(0, partitioning.partitionCount());
        return all;
    }

    /** Broadcasts all metadata to nodes without a replica. Not thread-safe. */
    public void broadcastAll() {
        metadata.broadcastAll();
    }

    /** Broadcasts all changes. Not thread-safe. */
    public void broadcastChanges() {
        metadata.broadcastChanges();
    }

    /** Broadcasts the changes that must not wait for the next heartbeat. Not thread-safe. */
    public void broadcastUrgent() {
        metadata.broadcastUrgent();
    }

    /** Returns true if {@link #broadcastUrgent} should run soon. */
    public boolean isBroadcastUrgent() {
        return metadata.isUrgent();
    }

    /** Stops all outgoing and incoming remote reads. */
    @Override
    public void close() {
        others.close();
        service.close();
    }
}
