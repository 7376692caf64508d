package io.sierra.cluster.replica;

import io.sierra.cluster.partition.CopyLimits;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.Times;
import io.sierra.storage.bucket.BucketStore;
import java.time.InstantSource;
import java.util.function.IntConsumer;
import java.util.function.LongConsumer;
import java.util.random.RandomGenerator;

/**
 * Environment of a node's replicas.
 *
 * @param self this node, with the incarnation of its disk
 * @param links to the other nodes
 * @param table receives the state of the partitions
 * @param onBatch receives the id of a bucket when more of it has become visible
 * @param onForgotten receives the incarnation of this disk once another node knows that it has lost
 *     data (A8), maybe often; {@link Replicas#beginIncarnation} has to follow
 * @param clock time of events that bring none
 * @param random source of jitter and of new terms; for several threads
 */
public record ReplicaContext(
        Member self,
        PeerLinks links,
        PartitionTable table,
        IntConsumer onBatch,
        LongConsumer onForgotten,
        InstantSource clock,
        RandomGenerator random,
        ReplicaLimits limits,
        CopyLimits copyLimits,
        Times times) {

    /** Context with another incarnation. */
    ReplicaContext as(Member member) {
        return new ReplicaContext(
                member,
                links,
                table,
                onBatch,
                onForgotten,
                clock,
                random,
                limits,
                copyLimits,
                times);
    }

    Replica open(
            int partitionId,
            BucketStore store,
            OutgoingMessages messages,
            Answers answers,
            long time) {
        return new Replica(partitionId, store, this, messages, answers, time);
    }

    /**
     * @deprecated Use the canonical constructor. With this one, a replica whose disk has lost data
     *     does not rejoin.
     */
    @Deprecated
    public ReplicaContext(
            Member self,
            PeerLinks links,
            PartitionTable table,
            IntConsumer onBatch,
            InstantSource clock,
            RandomGenerator random,
            ReplicaLimits limits,
            CopyLimits copyLimits,
            Times times) {
        this(
                self,
                links,
                table,
                onBatch,
                /* onForgotten= */ _ -> {},
                clock,
                random,
                limits,
                copyLimits,
                times);
    }
}
