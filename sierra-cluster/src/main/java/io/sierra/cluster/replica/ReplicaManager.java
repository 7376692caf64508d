package io.sierra.cluster.replica;

import io.sierra.cluster.partition.ForcedVoters;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.PartitionReplica;
import io.sierra.cluster.partition.ReplicaLogSummary;
import io.sierra.cluster.partition.TermIndex;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.read.OffHeapBytes;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The entry point to all partition replicas on this node. It distributes them over the writer
 * (bucket) threads, and routes each append, message or command to the thread that owns the replica.
 * Thread-safe.
 */
public final class ReplicaManager {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaManager.class);

    /** Result of {@link #requestReadIndex} if this node is not the leader. */
    public static final long NO_END = -1;

    private static final int MANY_PARTITIONS = 256;

    private final Partitioning partitioning;
    private final List<Bucket> buckets;
    @Published private volatile Member self;
    private final List<ReplicaAgent> agents = new ArrayList<>();
    private final List<ReplicaAgent> agentsByBucket = new ArrayList<>();

    /** Creates the replicas and distributes them over agents, which the caller must run. */
    public ReplicaManager(
            Partitioning partitioning,
            List<Bucket> buckets,
            int threads,
            ReplicaContext context,
            LongSupplier nanoTime) {
        this.partitioning = partitioning;
        this.buckets = buckets;
        this.self = context.self();
        for (int number = 0; number < threads; number++) {
            List<Bucket> owned = new ArrayList<>();
            for (int id = number; id < buckets.size(); id += threads) {
                owned.add(buckets.get(id));
            }
            agents.add(new ReplicaAgent(partitioning, owned, context, nanoTime));
        }
        for (int id = 0; id < buckets.size(); id++) {
            agentsByBucket.add(agents.get(id % threads));
        }
    }

    /** Returns the agents, each of which must run on its own thread. */
    public List<ReplicaAgent> agents() {
        return agents;
    }

    /** Queues an append; returns null if it was accepted, or else the rejection. */
    public @Nullable Failure offer(AppendRequest request) {
        int partitionId = partitioning.partitionOf(request.partitionKey());
        return agentOf(partitionId).offer(request);
    }

    /** Reports the exclusive committed end once a quorum confirms leadership, or NO_END. */
    public void requestReadIndex(int partitionId, LongConsumer receiver) {
        agentOf(partitionId).findEnd(partitionId, receiver);
    }

    /** Briefly pauses all bucket threads. */
    public void pauseWrites(CutWritePause pause) {
        pause.begin(agents.size());
        agents.forEach(agent -> agent.pause(pause));
    }

    public int queuedAppendCount(int bucketId) {
        return agentsByBucket.get(bucketId).queuedAppendCount();
    }

    /** Decodes and dispatches a batch of replication messages from another node. */
    public void onMessages(int node, ByteBuffer messages) {
        int length = messages.remaining();
        Map<ReplicaAgent, List<MessageCodec.Envelope>> received = new HashMap<>();
        try {
            while (messages.hasRemaining()) {
                MessageCodec.Envelope envelope = MessageCodec.read(messages);
                if (isForThisNode(envelope)) {
                    received.computeIfAbsent(
                                    agentOf(envelope.partitionId()), _ -> new ArrayList<>())
                            .add(envelope);
                }
            }
        } catch (RuntimeException e) {
            LOG.warn("cannot decode a message from node {}: {}", node, e.toString());
        }
        received.forEach((agent, envelopes) -> agent.receive(node, envelopes, length));
    }

    /** Dispatches a large message, which is never batched, and closes it once it is handled. */
    public void onLargeMessage(int node, OffHeapBytes message) {
        MessageCodec.Envelope envelope;
        try {
            envelope = MessageCodec.read(message.buffer());
        } catch (RuntimeException e) {
            LOG.warn("cannot decode a message from node {}: {}", node, e.toString());
            message.close();
            return;
        }
        if (isForThisNode(envelope)) {
            agentOf(envelope.partitionId()).receiveLarge(node, envelope, message);
        } else {
            message.close();
        }
    }

    private boolean isForThisNode(MessageCodec.Envelope envelope) {
        return envelope.toIncarnation() == self.incarnation()
                && partitioning.hasPartition(envelope.partitionId());
    }

    /** Gives all replicas a new member identity, which keeps their logs but voids votes (M5). */
    public void beginIncarnation(Member member) {
        self = member;
        agents.forEach(agent -> agent.beginIncarnation(member));
    }

    public void onNodeDown(int node) {
        agents.forEach(agent -> agent.onNodeDown(node));
    }

    /** Records that a committed CONFIG entry, absent from the local log, removed this node. */
    public void onRemovedFromVoters(int partitionId, long configurationIndex) {
        agentOf(partitionId).onLeftOut(partitionId, configurationIndex);
    }

    /**
     * See {@link PartitionReplica#setDeletedLogFloor}. Call with the stored floors before the
     * agents run.
     */
    public void setDeletedLogFloors(Map<Integer, TermIndex> floors) {
        agents.forEach(agent -> agent.setFloors(floors));
    }

    /** Starts to delete logs of one bucket. Their floors, by partition id, must be durable. */
    public void removeLogs(int bucketId, Map<Integer, TermIndex> floors) {
        setDeletedLogFloors(floors);
        agentsByBucket.get(bucketId).removeLogs(bucketId, floors);
    }

    /** Describes a partition's log for a recovery; empty if the log is loading or unusable. */
    public CompletableFuture<Optional<ReplicaLogSummary>> summarizeLog(int partitionId) {
        return agentOf(partitionId).report(partitionId);
    }

    /** See {@link PartitionReplica#forceVoters}. Completes with true once the entry is durable. */
    public CompletableFuture<Boolean> forceVoters(ForcedVoters forced) {
        return agentOf(forced.partitionId()).force(forced);
    }

    /** See {@link PartitionReplica#setFenced}. */
    public void setFenced(boolean fenced) {
        agents.forEach(agent -> agent.setFenced(fenced));
    }

    /** See {@link PartitionReplica#setDormancyAllowed}. Disabled by default. */
    public void setDormancyAllowed(boolean allowed) {
        agents.forEach(agent -> agent.allowDormancy(allowed));
    }

    /**
     * Returns true if messages are very slow, and the heartbeats of partitions may be the cause.
     */
    public boolean isOverloaded() {
        return partitioning.partitionCount() >= MANY_PARTITIONS
                && agents.stream().anyMatch(ReplicaAgent::isOverloaded);
    }

    /** Selects the longest timeouts and heartbeat intervals while any node is overloaded. */
    public void setClusterOverloaded(boolean overloaded) {
        agents.forEach(agent -> agent.setClusterOverloaded(overloaded));
    }

    /** Returns why a bucket cannot store entries (a full, failed or hung disk), or null. */
    public @Nullable String stallReason(int bucketId, Duration timeout) {
        return agentsByBucket.get(bucketId).stallOf(buckets.get(bucketId), timeout.toNanos());
    }

    /** Returns true if {@link #stallReason} has a reason for any bucket. */
    public boolean isAnyBucketStalled(Duration timeout) {
        return buckets.stream().anyMatch(bucket -> stallReason(bucket.bucketId(), timeout) != null);
    }

    /** Returns true if any bucket is read-only, usually because the disk is full. */
    public boolean isAnyBucketReadOnly() {
        return agents.stream().anyMatch(ReplicaAgent::lacksRoom);
    }

    /** Sets the nodes with full disks, which should not lead: free bytes by node index. */
    public void setDiskFullNodes(Map<Integer, Long> usableBytes) {
        agents.forEach(agent -> agent.setFullNodes(usableBytes));
    }

    /** Sets the target voters of partitions, by partition id. */
    public void setTargetVoters(Map<Integer, List<Member>> targets) {
        agents.forEach(agent -> agent.setTargetVoters(targets));
    }

    /** Bootstraps all partitions with this node as the only voter. */
    public void bootstrap(int serveFrom) {
        agents.forEach(agent -> agent.bootstrap(serveFrom));
    }

    private ReplicaAgent agentOf(int partitionId) {
        return agentsByBucket.get(partitioning.bucketOf(partitionId));
    }
}
