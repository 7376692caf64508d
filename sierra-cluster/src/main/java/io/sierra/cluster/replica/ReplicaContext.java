package io.sierra.cluster.replica;

import io.sierra.cluster.partition.LogCopyThrottle;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.ReplicationTimeouts;
import io.sierra.cluster.transport.PeerMessageSender;
import java.time.InstantSource;
import java.util.function.IntConsumer;
import java.util.function.LongConsumer;
import java.util.random.RandomGenerator;

/**
 * The dependencies and settings that all replicas of a node share.
 *
 * @param self this node, with the incarnation of its disk
 * @param table receives the published state of the partitions
 * @param onBatch receives a bucket id whenever new events in that bucket become visible
 * @param onForgotten receives this disk's incarnation, possibly repeatedly, when another node
 *     detects that it lost data (rule A8); must lead to {@link ReplicaManager#beginIncarnation}
 * @param clock timestamps events that have no timestamp
 * @param random thread-safe source of jitter and of new terms
 */
public record ReplicaContext(
        Member self,
        PeerMessageSender links,
        ReplicaStateTable table,
        IntConsumer onBatch,
        LongConsumer onForgotten,
        InstantSource clock,
        RandomGenerator random,
        ReplicaMemoryLimits limits,
        LogCopyThrottle copyLimits,
        ReplicationTimeouts times) {

    ReplicaContext withSelf(Member member) {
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
}
