package io.sierra.cluster.replica;

import io.sierra.cluster.MessageKinds;
import io.sierra.cluster.internal.LegacyAppends;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.PartitionReplica;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.concurrent.Published;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** All replicas of this node, with the threads that own them. Any thread. */
public final class Replicas {
    private static final Logger LOG = LoggerFactory.getLogger(Replicas.class);

    /** Value instead of an end: another node may know it. */
    public static final long NO_END = -1;

    private final Partitioning partitioning;
    private final List<Bucket> buckets;
    @Published private volatile Member self;
    private final List<ReplicaAgent> agents = new ArrayList<>();
    private final List<ReplicaAgent> agentsByBucket = new ArrayList<>();

    /** Creates the replicas of these buckets for so many threads, which are not started yet. */
    public Replicas(
            Partitioning partitioning, List<Bucket> buckets, int threads, ReplicaContext context) {
        this(partitioning, buckets, threads, context, System::nanoTime);
    }

    /**
     * Creates replicas that go by this clock.
     *
     * @param nanoTime a clock that never goes back
     */
    Replicas(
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

    /** Tasks that the threads have to run. */
    public List<ReplicaAgent> agents() {
        return agents;
    }

    /** Hands an append to its partition; null if it was accepted. */
    public @Nullable Failure offer(AppendRequest request) {
        int partitionId = partitioning.partitionOf(request.partitionKey());
        return agentOf(partitionId).offer(request);
    }

    /**
     * Finds the confirmed end of a partition, once it is certain that this node still leads it.
     *
     * @param receiver receives the exclusive end of its sequences, or {@link #NO_END} if this node
     *     does not lead
     */
    public void findEnd(int partitionId, LongConsumer receiver) {
        agentOf(partitionId).findEnd(partitionId, receiver);
    }

    /** Pauses all threads that own buckets for a moment. */
    public void pause(WriterPause pause) {
        pause.begin(agents.size());
        agents.forEach(agent -> agent.pause(pause));
    }

    /** Number of appends that wait for the thread of a bucket. */
    public int queued(int bucketId) {
        return agentsByBucket.get(bucketId).queued();
    }

    /** Takes messages of another node's replicas, one after the other. */
    public void onMessages(int node, ByteBuffer messages) {
        int length = messages.remaining();
        Map<ReplicaAgent, List<MessageCodec.Envelope>> received = new HashMap<>();
        try {
            while (messages.hasRemaining()) {
                MessageCodec.Envelope envelope = MessageCodec.read(messages);
                if (envelope.toIncarnation() == self.incarnation()
                        && partitioning.hasPartition(envelope.partitionId())) {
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

    /**
     * Turns all replicas into new members: earlier promises and answers of this node count no more
     * (M5). They keep their logs.
     */
    public void beginIncarnation(Member member) {
        self = member;
        agents.forEach(agent -> agent.beginIncarnation(member));
    }

    /** Handles a node that seems to have gone. */
    public void onNodeGone(int node) {
        agents.forEach(agent -> agent.onNodeGone(node));
    }

    /**
     * Notes that this node is no longer a voter of a partition, by a confirmed entry at this index
     * that its log does not have.
     */
    public void onLeftOut(int partitionId, long configurationIndex) {
        agentOf(partitionId).onLeftOut(partitionId, configurationIndex);
    }

    /** See {@link PartitionReplica#setResting}. Replicas do not rest before this call. */
    public void setResting(boolean allowed) {
        agents.forEach(agent -> agent.setResting(allowed));
    }

    /**
     * Reason why a bucket gets no new entries for now, so that its copies lag: the disk is full,
     * has failed, or hangs. Null if it gets them.
     *
     * @param patience with a disk that hangs
     */
    public @Nullable String stallOf(int bucketId, Duration patience) {
        return agentsByBucket.get(bucketId).stallOf(buckets.get(bucketId), patience.toNanos());
    }

    /** Whether a bucket takes no appends for now, mostly because the disk is full. */
    public boolean lackRoom() {
        return agents.stream().anyMatch(ReplicaAgent::lacksRoom);
    }

    /**
     * Sets the nodes that take no appends for lack of room: others should lead, see {@link
     * PartitionReplica#setFullNodes}.
     *
     * @param usableBytes left on their disks, by node
     */
    public void setFullNodes(Map<Integer, Long> usableBytes) {
        agents.forEach(agent -> agent.setFullNodes(usableBytes));
    }

    /** Sets the target voters of partitions, by partition id. */
    public void setTargets(Map<Integer, List<Member>> targets) {
        agents.forEach(agent -> agent.setTargets(targets));
    }

    /** Begins all partitions with this node alone, see {@link ReplicaAgent#bootstrap}. */
    public void bootstrap(int serveFrom) {
        agents.forEach(agent -> agent.bootstrap(serveFrom));
    }

    private ReplicaAgent agentOf(int partitionId) {
        return agentsByBucket.get(partitioning.bucketOf(partitionId));
    }

    /**
     * @deprecated Use {@link #offer(AppendRequest)}.
     */
    @Deprecated
    public @Nullable Failure offer(io.sierra.cluster.AppendRequest request) {
        return offer(LegacyAppends.toCurrent(request));
    }

    /**
     * @deprecated Use {@link #bootstrap}.
     */
    @Deprecated
    public void found(int serveFrom) {
        bootstrap(serveFrom);
    }

    /**
     * @deprecated Use {@link #pause}.
     */
    @Deprecated
    public void halt(Halt halt) {
        pause(halt.pause);
    }

    /**
     * @deprecated Compare the first byte of the message with {@link MessageKinds}.
     */
    @Deprecated
    public static boolean isForReplicas(byte first) {
        return first >= MessageKinds.PROBE && first <= MessageKinds.CAMPAIGN;
    }
}
