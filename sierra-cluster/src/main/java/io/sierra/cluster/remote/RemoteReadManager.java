package io.sierra.cluster.remote;

import io.sierra.cluster.partition.Member;
import io.sierra.cluster.replica.ReplicaStateTable;
import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.transport.MessageKinds;
import io.sierra.cluster.transport.PeerMessageSender;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.OffHeapBytes;
import java.time.Duration;
import java.util.function.IntFunction;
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

    private final Partitioning partitioning;
    private final IntFunction<@Nullable Failure> failures;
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
        default void onEndAdvanced(int partitionId) {}

        /** Called when a partition's leader changes or first becomes known. */
        default void onLeaderChanged(int partitionId) {}

        /** Called when a CONFIG entry that the local log lacks has removed this node. */
        default void onRemovedFromVoters(int partitionId, long configurationIndex) {}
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
        this.failures = failures;
        this.partitioning = partitioning;
        this.known = new PartitionMetadataCache(self, table, partitionCount, failures);
        this.metadata =
                new PartitionMetadataBroadcaster(
                        self.node(), partitionCount, table, known, store, sender);
        this.watched = new WatchedPartitions(partitionCount, known::isLocalVoter);
        this.others = new RemoteReadClient(known, sender, budget);
        this.service = new RemoteReadService(store, this::canServe, partitionCount, sender);
        this.reader =
                new ClusterReader(
                        partitioning,
                        store,
                        failures,
                        known,
                        others,
                        timeout,
                        id -> listener.onEndAdvanced(id));
    }

    public void beginIncarnation(Member member) {
        known.beginIncarnation(member);
    }

    public void setListener(Listener newListener) {
        listener = newListener;
    }

    public NodeReader reader() {
        return reader;
    }

    /** Returns true if other nodes may rely on what the local store has of a partition. */
    boolean canServe(int partitionId) {
        return !known.hasDiverged(partitionId) && failures.apply(partitionId) == null;
    }

    RemoteReadClient client() {
        return others;
    }

    public PartitionMetadataBroadcaster broadcaster() {
        return metadata;
    }

    public PartitionMetadataCache metadataCache() {
        return known;
    }

    /** Handles a metadata, read request or read response message. Never blocks. */
    public void onMessage(int node, byte[] message) {
        MessageReader in = new MessageReader(message);
        try {
            switch (in.readTypeCode()) {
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

    /** Copies a large response to the heap, unless its request has given up its reservation. */
    public void onLargeResponse(int node, OffHeapBytes message) {
        MessageReader in = new MessageReader(message.buffer());
        var _ = in.readTypeCode();
        if (others.awaitsResponse(in.readLong())) {
            onMessage(node, message.toArray());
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
            listener.onEndAdvanced(partitionId);
        } else if (known.isLeftOut(partitionId)) { // need not be reported with every message
            listener.onRemovedFromVoters(partitionId, reported.configurationIndex());
        }
    }

    /** Records a partition's committed, exclusive end, as reported by its leader. */
    public void onCommittedEnd(int partitionId, long end) {
        if (known.raiseEnd(partitionId, end)) {
            listener.onEndAdvanced(partitionId);
        }
    }

    /** Records that a node has connected or appears to be down. */
    public void onNodeStatusChanged(int node, boolean isUp) {
        known.onNode(node, isUp);
        metadata.onNode(node, isUp);
        if (!isUp) {
            others.onGone(node);
        }
    }

    /** Returns the partitions that consumers on this node watch. */
    public WatchedPartitions watchedPartitions() {
        return watched;
    }

    /** Stops all outgoing and incoming remote reads. */
    @Override
    public void close() {
        others.close();
        service.close();
    }
}
