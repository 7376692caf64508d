package io.sierra.server.info;

import io.sierra.cluster.membership.Topology;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.ClusterStatus.Member;
import java.util.List;
import java.util.stream.Stream;

/**
 * Helpers that look up and select the nodes in a {@link ClusterStatus}. Node indexes have gaps
 * after a removal, so they are not list positions.
 */
public final class ClusterNodes {
    private ClusterNodes() {}

    public static Member get(ClusterStatus status, int index) {
        return status.nodes().stream()
                .filter(member -> member.index() == index)
                .findFirst()
                .orElseGet(() -> Member.placeholder(index));
    }

    /** Returns true if the reporting node is fenced, so that its view may be outdated. */
    public static boolean isFenced(ClusterStatus status) {
        return !get(status, status.nodeIndex()).rejection().isEmpty();
    }

    /** Returns true if too few voters would take part after some further failures. */
    public static boolean lacksMajority(
            ClusterStatus status, ClusterStatus.Partition partition, int extraFailures) {
        List<Integer> voters = partition.voters();
        long present = voters.stream().filter(node -> get(status, node).canParticipate()).count();
        return !voters.isEmpty() && 2 * (present - extraFailures) <= voters.size();
    }

    /** Returns the nodes of the agreed cluster, without the nodes that are joining or leaving. */
    public static List<Integer> currentNodes(ClusterStatus status) {
        Stream<Integer> withReplicas =
                status.partitions().stream().flatMap(partition -> partition.wanted().stream());
        // With few partitions, a node may have no replica. An excluded node reports no target size.
        Stream<Integer> others =
                status.nodes().stream()
                        .filter(member -> !member.isUp() || member.wantedNodes() > 0)
                        .map(Member::index);
        return Stream.concat(withReplicas, others)
                .distinct()
                .limit(status.nodeCount())
                .sorted()
                .toList();
    }

    public static List<Integer> nodesAfterResize(ClusterStatus status, int nodeCount) {
        return Topology.nodesAfterResize(currentNodes(status), nodeCount);
    }
}
