package io.sierra.cluster.status;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.sierra.cluster.membership.SoftwareRelease;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state of a cluster, as reported by one of its nodes.
 *
 * @param nodeIndex index of the reporting node
 * @param nodeCount agreed number of nodes on which partitions are placed
 * @param replicationFactor target number of replicas per partition
 * @param waitsFor indexes of the nodes still needed to form the cluster; empty once formed
 * @param nodes sorted by index, without removed nodes that are down and hold no replica; exceeds
 *     {@code nodeCount} if extra nodes are up or still needed
 * @param partitions by id
 * @param conflicts partitions in which the reporting node has events that other nodes lack
 */
public record ClusterStatus(
        int nodeIndex,
        int nodeCount,
        int replicationFactor,
        List<Integer> waitsFor,
        List<Member> nodes,
        List<Partition> partitions,
        List<Conflict> conflicts) {

    /**
     * A log divergence: events that are committed on one node but missing on the other nodes, whose
     * disks were restored from old copies.
     *
     * @param firstSequence first sequence at which the other nodes have a different event
     * @param endSequence exclusive; equals {@code firstSequence} if only entries without events
     *     differ
     */
    public record Conflict(int partition, long firstSequence, long endSequence) {}

    /**
     * The status of one node.
     *
     * @param isUp whether the reporting node can reach this node
     * @param upSinceMillis process start time, since the Unix epoch; 0 if never seen
     * @param address address for other nodes; empty if never seen
     * @param clientAddress address for clients; empty if never seen
     * @param tlsAddress TLS address for clients; empty if none was announced
     * @param usableBytes free disk space
     * @param totalBytes disk capacity; 0 if unknown
     * @param wantedNodes the node's target cluster size; 0 if never seen, or if the node is outside
     *     a cluster that has zones or removals
     * @param wantedCopies the node's target replication factor
     * @param protocol newest node protocol version that the node supports; 0 if unknown
     * @param clockAheadMillis minimum clock offset from the reporting node; null if unknown
     * @param rejection why the node is incompatible with the reporting node; empty if compatible
     * @param lag last reported replication lag, in committed entries; null if unknown
     */
    public record Member(
            int index,
            boolean isUp,
            long upSinceMillis,
            String address,
            String clientAddress,
            String tlsAddress,
            String version,
            long usableBytes,
            long totalBytes,
            int wantedNodes,
            int wantedCopies,
            int protocol,
            @Nullable Long clockAheadMillis,
            @JsonProperty("refusal") String rejection,
            @Nullable Long lag) {
        /** Returns true if the node is up and compatible with the reporting node. */
        public boolean canParticipate() {
            return isUp && rejection.isEmpty();
        }

        public SoftwareRelease release() {
            return new SoftwareRelease(version, protocol);
        }

        /** Returns a placeholder status for a node that has never been seen. */
        public static Member placeholder(int index) {
            return new Member(index, false, 0, "", "", "", "", 0, 0, 0, 0, 0, null, "", null);
        }
    }

    /**
     * The replication status of one partition.
     *
     * @param leader node index of the leader; -1 if unknown
     * @param term the leader's term
     * @param committedIndex the commit index, as far as the reporting node knows
     * @param lastIndex last index of the reporting node's log; -1 if no replica is assigned to it
     * @param voters node indexes of the voters, the preferred leader first
     * @param wanted node indexes of the target replicas; empty until the nodes agree on a size
     * @param leaderChanges leader changes seen since the reporting node started
     */
    public record Partition(
            int id,
            int leader,
            long term,
            @JsonProperty("confirmedIndex") long committedIndex,
            long lastIndex,
            List<Integer> voters,
            List<Integer> wanted,
            long leaderChanges) {}
}
