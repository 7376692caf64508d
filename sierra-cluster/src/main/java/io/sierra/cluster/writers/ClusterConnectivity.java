package io.sierra.cluster.writers;

import io.sierra.cluster.partition.Member;
import io.sierra.cluster.remote.KnownPartitions;
import io.sierra.cluster.replica.PartitionTable;
import io.sierra.cluster.subscription.Connectivity;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/** Tells whether this node hears a majority of the nodes, and the leaders of partitions. */
final class ClusterConnectivity implements Connectivity {
    private final int ownNode;
    private final KnownPartitions known;
    private final Heartbeats heartbeats;
    private final Duration patience;

    /** Nodes that have partitions. */
    private final Supplier<Set<Integer>> nodes;

    ClusterConnectivity(
            int ownNode,
            KnownPartitions known,
            Heartbeats heartbeats,
            Supplier<Set<Integer>> nodes,
            Duration patience) {
        this.ownNode = ownNode;
        this.known = known;
        this.heartbeats = heartbeats;
        this.nodes = nodes;
        this.patience = patience;
    }

    @Override
    public int firstUnheard(int[] partitionIds) {
        for (int id : partitionIds) {
            if (!hears(known.heardLeaderOf(id)) && mayHaveLeader(id)) {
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

    private boolean hears(int node) {
        return node == ownNode || (node != PartitionTable.NOBODY && heartbeats.isHeard(node));
    }

    /**
     * Whether enough nodes of a partition may run to have elected a leader. Silent ones may: they
     * can be cut off from this node alone.
     */
    private boolean mayHaveLeader(int partitionId) {
        List<Member> voters = known.viewOf(partitionId).voters();
        long ended = voters.stream().filter(voter -> heartbeats.hasEnded(voter.node())).count();
        return voters.isEmpty() || 2 * (voters.size() - ended) > voters.size();
    }

    @Override
    public Duration patience() {
        return patience;
    }
}
