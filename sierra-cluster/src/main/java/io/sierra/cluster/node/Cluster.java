package io.sierra.cluster.node;

import io.sierra.cluster.consistency.ReadBarriers;
import io.sierra.cluster.health.UserListTracker;
import io.sierra.cluster.membership.TopologyAdmin;
import io.sierra.cluster.remote.ControlService.GroupResponder;
import io.sierra.cluster.routing.AppendMemory;
import io.sierra.cluster.status.CloneProgress;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.QuorumRecoveryOutcome;
import io.sierra.cluster.status.QuorumRecoveryRequest;
import java.io.IOException;
import java.util.List;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/** A cluster as one of its nodes sees it, and the operations that involve other nodes. */
public interface Cluster {

    int nodeIndex();

    ClusterStatus status();

    /** Returns true if every node has confirmed a protocol version. Never blocks. */
    boolean isProtocolConfirmed(int protocol);

    /** Returns the zones and cells, and the operations that change them. */
    TopologyAdmin topology();

    /**
     * Sets the target cluster size. Partitions move once all target nodes are up. Blocks briefly.
     *
     * @throws IllegalArgumentException if the node count is invalid; the message says why
     * @throws IOException if the cluster cannot currently be resized; the message says why
     */
    void resize(int nodeCount) throws IOException;

    /** Recovers the partitions without a quorum. Blocks, and throws like {@link #resize}. */
    List<QuorumRecoveryOutcome> recoverPartitions(QuorumRecoveryRequest request) throws IOException;

    /** Sets the receiver of the rewinds that other nodes begin in a recovery. */
    void onRewind(QuorumRecoveryRequest.RewindReceiver receiver);

    /** Returns the node index of a partition's leader; -1 if unknown or if this node leads. */
    int remoteLeaderOf(int partitionId);

    /**
     * Returns a lower bound on the number of replicas, including the leader, that store each
     * committed event of any partition. Never blocks.
     */
    int guaranteedReplicaCount();

    ReadBarriers readBarriers();

    /**
     * Blocks until readers on all other nodes see a partition up to a committed end. Skips nodes
     * that are down or do not respond within a second.
     *
     * @param end exclusive end sequence
     */
    void awaitVisibleOnAllNodes(int partitionId, long end);

    /**
     * Adds a listener that gets the partition id before this node answers another node's {@link
     * #awaitVisibleOnAllNodes}.
     */
    void onVisibilityRequest(IntConsumer listener);

    /**
     * Returns the answer of a node's consumer groups to a question. Needs protocol 15. Blocks.
     *
     * @throws IOException if the node gives no answer within a second
     */
    byte[] askGroups(int node, byte[] question) throws IOException;

    /** Sets what answers {@link #askGroups} on this node. */
    void setGroupResponder(GroupResponder responder);

    /** Sets the memory budget of the appends that other nodes forward to this node. */
    void setAppendMemory(AppendMemory memory);

    UserListTracker userListTracker();

    /** Returns null unless this node is copying another node's files. */
    @Nullable CloneProgress cloneProgress();
}
