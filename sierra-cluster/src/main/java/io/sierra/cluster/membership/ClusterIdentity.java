package io.sierra.cluster.membership;

import io.sierra.cluster.partition.Member;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A cluster's id and the disks that it has declared lost, which together decide whether a server
 * process is a member. Connections, fencing and the cluster status all use this one check.
 *
 * @param id null if the local node has not joined a cluster
 */
public record ClusterIdentity(@Nullable UUID id, LostDisks lost) {
    /**
     * Returns true if a process with the member's index is that member: the process has the
     * member's disk, and that disk belongs to this cluster.
     */
    public boolean isMember(Member member, Handshake process) {
        return id != null
                && id.equals(process.clusterId())
                && member.incarnation() == process.incarnation()
                && !lost.members().contains(member);
    }

    /** Returns true if a process may become a member with the disk that it has. */
    public boolean canJoin(int node, Handshake process) {
        return isMember(new Member(node, process.incarnation()), process);
    }

    public boolean isFromOtherCluster(Handshake process) {
        return id != null && process.clusterId() != null && !id.equals(process.clusterId());
    }
}
