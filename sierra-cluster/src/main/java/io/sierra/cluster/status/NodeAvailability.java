package io.sierra.cluster.status;

import io.sierra.cluster.membership.QuorumState;
import io.sierra.cluster.membership.ReplicaFaultReport;
import io.sierra.cluster.partition.FencingReason;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reports the conditions that keep a running cluster node from serving fully, such as replication
 * lag, a broken network link, a lost quorum or a corrupt replica. Thread-safe; never blocks.
 */
public interface NodeAvailability {
    /** The availability of a standalone node. */
    NodeAvailability STANDALONE = new NodeAvailability() {};

    /** Returns why this node must not serve clients, or null. */
    default @Nullable FencingReason fencingReason() {
        return null;
    }

    /** Returns why replication to this node is stalled, such as a full disk; empty if it is not. */
    default String stallReason() {
        return "";
    }

    /** Returns true if this node knows a leader of the partition, which may be this node. */
    default boolean knowsLeaderOf(int partitionId) {
        return true;
    }

    /** Returns true if this node has a replica of every partition. */
    default boolean hasAllPartitions() {
        return true;
    }

    /** Returns true until local readers are known to be close to the partition's leader. */
    default boolean isCatchingUp(int partitionId) {
        return false;
    }

    /** Returns true if no partition {@link #isCatchingUp}; false if some partition may be. */
    default boolean areAllCaughtUp() {
        return true;
    }

    /** Describes a network fault that clients can avoid at another node; empty if there is none. */
    default String describeBrokenLink() {
        return "";
    }

    /** Describes a hang of the cluster thread; empty while that thread runs. */
    default String describeClusterThreadHang() {
        return "";
    }

    /** Returns the quorums by partition id; empty if this node is fenced or has no cluster. */
    default List<QuorumState> quorumStates() {
        return List.of();
    }

    /** Returns the corruption and the offline replicas of all running nodes. */
    default List<ReplicaFaultReport> replicaProblems() {
        return List.of();
    }

    /** Returns which events this node's replicas have. */
    default ReplicaLogGapReport logGapReport() {
        return ReplicaLogGapReport.INTACT;
    }

    default List<DuplicateNodeProcess> duplicateProcesses() {
        return List.of();
    }

    /** Returns the partitions whose local files are not served, because they may be outdated. */
    default List<Integer> possiblyStaleReplicas() {
        return List.of();
    }
}
