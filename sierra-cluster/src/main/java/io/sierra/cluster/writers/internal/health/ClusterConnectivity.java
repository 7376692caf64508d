package io.sierra.cluster.writers.internal.health;

import io.sierra.cluster.partition.Member;
import io.sierra.cluster.remote.KnownPartitions;
import io.sierra.cluster.replica.PartitionTable;
import io.sierra.cluster.subscription.Connectivity;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Supplier;

/** Reports whether this node is in contact with a majority of nodes and with partition leaders. */
public final class ClusterConnectivity implements Connectivity {
    private final int ownNode;
    private final KnownPartitions known;
    private final HeartbeatMonitor heartbeats;
    private final Duration timeout;

    /** Supplies the indexes of the nodes that hold replicas. */
    private final Supplier<Set<Integer>> nodes;

    /** Tests whether a node has reported that its replica of a partition cannot store entries. */
    private final BiPredicate<Integer, Integer> isOffline;

    public ClusterConnectivity(
            int ownNode,
            KnownPartitions known,
            HeartbeatMonitor heartbeats,
            Supplier<Set<Integer>> nodes,
            BiPredicate<Integer, Integer> isOffline,
            Duration timeout) {
        this.isOffline = isOffline;
        this.ownNode = ownNode;
        this.known = known;
        this.heartbeats = heartbeats;
        this.nodes = nodes;
        this.timeout = timeout;
    }

    @Override
    public int firstUnheard(int[] partitionIds) {
        for (int id : partitionIds) {
            if (!hearsLeader(id) && mayHaveLeader(id)) {
                return id;
            }
        }
        return hearsMajority() ? COMPLETE : partitionIds[0];
    }

    @Override
    public boolean hearsMajority() {
        Set<Integer> all = nodes.get();
        return 2 * all.stream().filter(this::hears).count() > all.size();
    }

    /** Returns true if a node is unheard, although its process is not known to have exited. */
    public boolean isNodeSilent() {
        return nodes.get().stream().anyMatch(node -> !hears(node) && !heartbeats.hasEnded(node));
    }

    public boolean hearsLeader(int partitionId) {
        return hears(known.heardLeaderOf(partitionId));
    }

    public boolean hears(int node) {
        return node == ownNode || (node != PartitionTable.NOBODY && heartbeats.isHeard(node));
    }

    /**
     * Returns true if enough voters may be running to have elected a leader. Silent voters count as
     * running, because they may be partitioned from this node only.
     */
    private boolean mayHaveLeader(int partitionId) {
        List<Member> voters = known.viewOf(partitionId).voters();
        long able = voters.stream().filter(voter -> mayVote(voter.node(), partitionId)).count();
        return voters.isEmpty() || 2 * able > voters.size();
    }

    private boolean mayVote(int node, int partitionId) {
        return !heartbeats.hasEnded(node) && !(hears(node) && isOffline.test(node, partitionId));
    }

    @Override
    public Duration patience() {
        return timeout;
    }
}
