package io.sierra.server.groups;

import io.sierra.cluster.ClusterStatus;
import io.sierra.cluster.Node;
import io.sierra.server.groups.Group.Member;
import io.sierra.server.info.internal.ClusterNodes;
import java.lang.management.ManagementFactory;

/** Checks whether a member's node still runs the process in which the member joined. */
final class MemberLivenessChecker {
    private final Node node;

    /** Start time of this process; used on a single-node server. */
    private final long startMillis = ManagementFactory.getRuntimeMXBean().getStartTime();

    MemberLivenessChecker(Node node) {
        this.node = node;
    }

    Member stateOf(GroupMember member) {
        ClusterStatus cluster = node.clusterStatus();
        int index = cluster == null ? 0 : cluster.nodeIndex();
        long since =
                cluster == null ? startMillis : ClusterNodes.get(cluster, index).upSinceMillis();
        return new Member(member.id(), member.name(), index, since);
    }

    /** Returns true if the member joined on this node, possibly before a restart. */
    boolean isHere(Member member) {
        ClusterStatus cluster = node.clusterStatus();
        return cluster == null || member.node() == cluster.nodeIndex();
    }

    /** Returns true if the member's node is reachable and has not restarted since the join. */
    boolean isUp(Member member) {
        ClusterStatus cluster = node.clusterStatus();
        if (cluster == null) {
            return member.nodeStartMillis() == startMillis;
        }
        return cluster.nodes().stream()
                .anyMatch(other ->
                        other.index() == member.node()
                                && other.isUp()
                                && other.upSinceMillis() == member.nodeStartMillis());
    }
}
