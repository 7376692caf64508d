package io.sierra.cluster;

import io.sierra.cluster.membership.Release;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * State of a cluster, as one of its nodes knows it.
 *
 * @param nodeIndex of the node that was asked
 * @param nodeCount number of nodes that partitions are placed on, as all have agreed
 * @param replicationFactor desired copies of each partition
 * @param waitsFor indexes of the nodes without which the cluster cannot begin; empty once it has
 * @param nodes by index; more than {@code nodeCount} if others are there or still needed
 * @param partitions by id
 * @param conflicts partitions of which the node that was asked has events that others lack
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
     * Events that one node knows to be confirmed and that the others have gone on without, because
     * disks were set back to old copies.
     *
     * @param firstSequence first one at which the others have another event
     * @param endSequence exclusive; the same if only entries without events differ
     */
    public record Conflict(int partition, long firstSequence, long endSequence) {}

    /**
     * A node.
     *
     * @param isUp whether the node that was asked hears it
     * @param upSinceMillis start of its process, since the Unix epoch; 0 if it was never seen
     * @param address where the other nodes reach it; empty if it was never seen
     * @param clientAddress where clients do; empty if it was never seen
     * @param tlsAddress where clients do by TLS; empty if it has told none
     * @param usableBytes room on its disk
     * @param totalBytes length of its disk; 0 if that is not known
     * @param wantedNodes desired number of nodes, as far as it knows; 0 if it was never seen
     * @param wantedCopies desired copies of each partition
     * @param protocol newest version of the node protocol that it knows; 0 if not known
     * @param clockAheadMillis least lead of its clock over the asked node's; null if it is not
     *     known
     * @param refusal reason why it cannot be in one cluster with the asked node; empty if it can
     * @param lag confirmed entries that it lacks, as it said last; null if it is not known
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
            String refusal,
            @Nullable Long lag) {
        /** A node that takes part, and whose clock and lag are not known. */
        public Member(
                int index,
                boolean isUp,
                long upSinceMillis,
                String address,
                String clientAddress,
                String version,
                long usableBytes,
                long totalBytes,
                int wantedNodes,
                int wantedCopies,
                int protocol) {
            this(
                    index,
                    isUp,
                    upSinceMillis,
                    address,
                    clientAddress,
                    /* tlsAddress= */ "",
                    version,
                    usableBytes,
                    totalBytes,
                    wantedNodes,
                    wantedCopies,
                    protocol,
                    /* clockAheadMillis= */ null,
                    /* refusal= */ "",
                    /* lag= */ null);
        }

        /** Whether it is up and can be in the same cluster. */
        public boolean takesPart() {
            return isUp && refusal.isEmpty();
        }

        /** Program that it runs. */
        public Release release() {
            return new Release(version, protocol);
        }

        /** A node that was never seen. */
        public static Member unseen(int index) {
            return new Member(index, false, 0, "", "", "", 0, 0, 0, 0, 0);
        }

        /**
         * @deprecated Use the canonical constructor, with an empty TLS address.
         */
        @Deprecated
        public Member(
                int index,
                boolean isUp,
                long upSinceMillis,
                String address,
                String clientAddress,
                String version,
                long usableBytes,
                long totalBytes,
                int wantedNodes,
                int wantedCopies,
                int protocol,
                @Nullable Long clockAheadMillis,
                String refusal,
                @Nullable Long lag) {
            this(
                    index,
                    isUp,
                    upSinceMillis,
                    address,
                    clientAddress,
                    /* tlsAddress= */ "",
                    version,
                    usableBytes,
                    totalBytes,
                    wantedNodes,
                    wantedCopies,
                    protocol,
                    clockAheadMillis,
                    refusal,
                    lag);
        }
    }

    /**
     * A partition.
     *
     * @param leader index of its node; -1 if none is known
     * @param term of the leader; changes with it
     * @param confirmedIndex index of the last entry that is known to be confirmed
     * @param lastIndex index of the last entry of this node's log; -1 if it is to have no copy
     * @param voters indexes of the nodes that decide, the preferred leader first
     * @param wanted indexes of the nodes that should have it; empty if the nodes have not agreed
     * @param leaderChanges seen since this node's start
     */
    public record Partition(
            int id,
            int leader,
            long term,
            long confirmedIndex,
            long lastIndex,
            List<Integer> voters,
            List<Integer> wanted,
            long leaderChanges) {}

    /**
     * @deprecated Use the canonical constructor, with an empty list of conflicts.
     */
    @Deprecated
    public ClusterStatus(
            int nodeIndex,
            int nodeCount,
            int replicationFactor,
            List<Integer> waitsFor,
            List<Member> nodes,
            List<Partition> partitions) {
        this(nodeIndex, nodeCount, replicationFactor, waitsFor, nodes, partitions, List.of());
    }
}
