package io.sierra.cluster.clone;

import io.sierra.cluster.partition.Member;
import java.io.IOException;
import java.util.List;

/**
 * The facts about the cluster that decide whether a node may copy another node's data files, or
 * supply its own: which nodes are up, and which partitions this node holds or is assigned.
 * Thread-safe.
 */
public interface CloneClusterView {
    /** How many partitions the agreed placement assigns to this node. */
    enum Share {
        /** The node has not joined a cluster with an agreed placement, or is fenced. */
        UNKNOWN,
        NONE,
        SOME,
        ALL
    }

    /** The state of this node's replicas. */
    enum Standing {
        /** The node is a voter of every partition. */
        VOTER,

        /** The node is starting, or is bootstrapping the partitions. */
        UNCONFIRMED,

        /** A partition has other voters, or the local log conflicts with theirs. */
        INCOMPLETE
    }

    /** Another node. */
    record Peer(int node, boolean isUp) {}

    Member self() throws IOException;

    Share assignedShare();

    Standing replicaStatus();

    List<Peer> peers();

    /** Returns true if any partition has a leader, from which this node could copy the log. */
    boolean hasLeader();

    /** Returns true if this node has started a log itself, as the founder or in a recovery. */
    boolean hasOwnLog();
}
