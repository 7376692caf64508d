package io.sierra.cluster.manager;

import io.sierra.cluster.health.ClockSkewEstimator;
import io.sierra.cluster.health.ReplicationLagTracker;
import io.sierra.cluster.membership.ClusterSize.Wanted;
import io.sierra.cluster.membership.Handshake;
import io.sierra.cluster.membership.Membership;
import io.sierra.cluster.membership.TopologyAgreement;
import io.sierra.cluster.partition.FencingReason;
import io.sierra.cluster.status.ClusterStatus;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * Builds the immutable {@link MembershipView} through which other threads see the cluster's members
 * and their status. Confined to the {@link ClusterThread}.
 */
record MembershipReporter(
        int ownNode,
        Membership membership,
        TopologyAgreement topology,
        HandshakeExchange handshakes,
        PeerAdmissionController admission,
        ClockSkewEstimator clocks,
        ReplicationLagTracker lags) {
    MembershipView snapshot(Set<Integer> voters, Set<Integer> fullNodes) {
        List<ClusterStatus.Member> members = new ArrayList<>();
        Map<Integer, String> shownZones = new HashMap<>();
        for (int node : shownNodes(voters)) {
            members.add(statusOf(node));
            shownZones.put(node, topology.zoneOf(node));
        }
        FencingReason fence = admission.fence();
        Wanted counts = membership.size().agreedSizeOrElse(membership.targetSize());
        return new MembershipView(
                membership.identity().clusterId(),
                counts.nodeCount(),
                counts.replicationFactor(),
                shownZones,
                topology.cells(),
                members,
                voters,
                fence == null ? membership.nodesBlockingBootstrap() : List.of(),
                fence,
                membership.placement(),
                members.stream()
                        .anyMatch(
                                node -> node.canParticipate() && !fullNodes.contains(node.index())),
                admission.members(),
                admission.duplicates());
    }

    /** Returns the nodes to report: the target nodes, plus any extra that are up or vote. */
    private List<Integer> shownNodes(Set<Integer> voters) {
        TreeSet<Integer> shown = new TreeSet<>(voters);
        shown.add(ownNode);
        membership.knownNodes().stream().filter(membership::isUp).forEach(shown::add);
        int count = membership.size().nodeCount();
        shown.addAll(
                membership
                        .topology()
                        .nodesForClusterSize(
                                count == 0 ? membership.targetSize().nodeCount() : count));
        return membership.topology().exists()
                ? List.copyOf(shown)
                : IntStream.rangeClosed(0, shown.last()).boxed().toList();
    }

    private ClusterStatus.Member statusOf(int node) {
        boolean isSelf = node == ownNode;
        Handshake hello = isSelf ? handshakes.own() : membership.handshakeOf(node);
        String rejection = membership.rejectionReason(node);
        String fence = admission.fenceOf(node);
        if (rejection == null && fence != null) {
            rejection = isSelf ? fence : FencingReason.OF_OTHER_NODE + fence;
        }
        return hello == null
                ? ClusterStatus.Member.placeholder(node)
                : new ClusterStatus.Member(
                        node,
                        membership.isUp(node),
                        hello.startedAtMillis(),
                        hello.address(),
                        hello.clientAddress(),
                        hello.tlsAddress(),
                        hello.version(),
                        hello.room().usableBytes(),
                        hello.room().totalBytes(),
                        membership.topology().excludes(node) ? 0 : hello.wanted().nodeCount(),
                        hello.wanted().replicationFactor(),
                        hello.protocol().newest(),
                        isSelf ? (Long) 0L : clocks.clockSkewMillis(node),
                        rejection == null || !membership.isUp(node) ? "" : rejection,
                        lags.lagOrNull(node));
    }
}
