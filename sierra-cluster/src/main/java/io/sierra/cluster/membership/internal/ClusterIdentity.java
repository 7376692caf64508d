package io.sierra.cluster.membership.internal;

import io.sierra.cluster.membership.Hello;
import io.sierra.cluster.partition.Member;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Decides which processes are members of a cluster. Links, fencing and the status all use this
 * rule.
 *
 * @param id null if the local node has not joined a cluster
 */
public record ClusterIdentity(@Nullable UUID id, LostDisks lost) {
    /**
     * Returns true if a process with the member's index is that member: the process has the
     * member's disk, and that disk belongs to this cluster.
     */
    public boolean isMember(Member member, Hello process) {
        return id != null
                && id.equals(process.clusterId())
                && member.incarnation() == process.incarnation()
                && !lost.members().contains(member);
    }

    /** Returns true if a process may become a member with the disk that it has. */
    public boolean accepts(int node, Hello process) {
        return isMember(new Member(node, process.incarnation()), process);
    }

    public boolean isForeign(Hello process) {
        return id != null && process.clusterId() != null && !id.equals(process.clusterId());
    }
}
