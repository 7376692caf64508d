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
 * Builds the immutable {@link MembershipSnapshot} through which other threads see the cluster's
 * members and their status. Confined to the {@link ClusterThread}.
 */
final class MembershipReporter {
    private final int ownNode;
    private final Membership membership;
    private final TopologyAgreement topology;
    private final HandshakeExchange handshakes;
    private final PeerAdmissionController admission;
    private final ClockSkewEstimator clocks;
    private final ReplicationLagTracker lags;

    MembershipReporter(
            int ownNode,
            Membership membership,
            TopologyAgreement topology,
            HandshakeExchange handshakes,
            PeerAdmissionController admission,
            ClockSkewEstimator clocks,
            ReplicationLagTracker lags) {
        this.ownNode = ownNode;
        this.membership = membership;
        this.topology = topology;
        this.handshakes = handshakes;
        this.admission = admission;
        this.clocks = clocks;
        this.lags = lags;
    }

    MembershipSnapshot snapshot(Set<Integer> voters, Set<Integer> fullNodes) {
        List<ClusterStatus.Member> members = new ArrayList<>();
        Map<Integer, String> shownZones = new HashMap<>();
        for (int node : shownNodes(voters)) {
            members.add(statusOf(node));
            shownZones.put(node, topology.zoneOf(node));
        }
        FencingReason fence = admission.fence();
        Wanted counts = membership.size().agreedOr(membership.wanted());
        return new MembershipSnapshot(
                membership.identity().clusterId(),
                counts.nodeCount(),
                counts.replicationFactor(),
                shownZones,
                topology.cells(),
                members,
                voters,
                fence == null ? membership.missing() : List.of(),
                fence,
                membership.placement(),
                members.stream()
                        .anyMatch(node -> node.takesPart() && !fullNodes.contains(node.index())),
                admission.members(),
                admission.duplicates());
    }

    /** Returns the nodes to report: the target nodes, plus any extra that are up or vote. */
    private List<Integer> shownNodes(Set<Integer> voters) {
        TreeSet<Integer> shown = new TreeSet<>(voters);
        shown.add(ownNode);
        membership.known().stream().filter(membership::isUp).forEach(shown::add);
        int count = membership.size().nodeCount();
        shown.addAll(
                membership
                        .topology()
                        .nodesAt(count == 0 ? membership.wanted().nodeCount() : count));
        return membership.topology().exists()
                ? List.copyOf(shown)
                : IntStream.rangeClosed(0, shown.last()).boxed().toList();
    }

    private ClusterStatus.Member statusOf(int node) {
        boolean isSelf = node == ownNode;
        Handshake hello = isSelf ? handshakes.own() : membership.helloOf(node);
        String refusal = membership.refusalOf(node);
        String fence = admission.fenceOf(node);
        if (refusal == null && fence != null) {
            refusal = isSelf ? fence : FencingReason.OF_OTHER_NODE + fence;
        }
        return hello == null
                ? ClusterStatus.Member.unseen(node)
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
                        isSelf ? (Long) 0L : clocks.aheadMillis(node),
                        refusal == null || !membership.isUp(node) ? "" : refusal,
                        lags.of(node));
    }
}
