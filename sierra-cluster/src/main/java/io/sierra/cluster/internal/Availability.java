package io.sierra.cluster.internal;

import java.util.List;

/** What keeps a running cluster node from giving complete answers. Thread-safe; never blocks. */
public interface Availability {
    /** The availability of a standalone node. */
    Availability STANDALONE = new Availability() {};

    /** Returns true until local readers are known to be close to the partition's leader. */
    default boolean isCatchingUp(int partitionId) {
        return false;
    }

    /** Describes a network fault that clients can avoid at another node; empty if there is none. */
    default String brokenLink() {
        return "";
    }

    /** Describes a hang of the cluster thread; empty while that thread runs. */
    default String hang() {
        return "";
    }

    /** Returns the quorums by partition id; empty if this node is fenced or has no cluster. */
    default List<Quorum> quorums() {
        return List.of();
    }

    /** Returns the corruption and the offline replicas of all running nodes. */
    default List<ReplicaProblem> replicaProblems() {
        return List.of();
    }

    /** Returns which events this node's replicas have. */
    default ReplicaInventory inventory() {
        return ReplicaInventory.INTACT;
    }

    default List<DuplicateProcess> duplicates() {
        return List.of();
    }

    /** Returns the partitions whose local files are not served, because they may be outdated. */
    default List<Integer> unconfirmedReplicas() {
        return List.of();
    }
}
