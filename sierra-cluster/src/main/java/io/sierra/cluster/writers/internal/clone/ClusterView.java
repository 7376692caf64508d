package io.sierra.cluster.writers.internal.clone;

import io.sierra.cluster.partition.Member;
import java.io.IOException;
import java.util.List;

/** What the two sides of a clone need to know about their cluster. Thread-safe. */
public interface ClusterView {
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

    /** Another node. {@code protocol} is 0 until its first handshake. */
    record Peer(int node, boolean isUp, int protocol) {}

    Member self() throws IOException;

    Share share();

    Standing standing();

    List<Peer> peers();

    /** Returns true if any partition has a leader, from which this node could copy the log. */
    boolean hasLeader();

    /** Returns true if this node has started a log itself, as the founder or in a recovery. */
    boolean hasOwnLog();
}
