package io.sierra.cluster.manager;

import io.sierra.cluster.membership.Handshake;
import io.sierra.cluster.membership.Membership;
import io.sierra.cluster.membership.NodeHealthReport;
import io.sierra.cluster.membership.NodeHealthReport.Claim;
import io.sierra.cluster.membership.NodeHealthReport.Verdict;
import io.sierra.cluster.membership.NodeIdentity;
import io.sierra.cluster.partition.FencingReason;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a node must stop serving (be fenced) to prevent split brain, for example because it
 * meets nodes of another cluster, or another process has its node index (rules F1 to F4). Confined
 * to the {@link ClusterThread}.
 */
final class FencingRules {
    private final Membership membership;
    private final PeerProcessRegistry processes;
    private final boolean isRecovered;

    /** Whether another cluster has had a quorum at any time since this node started. */
    private boolean hasSeenForeignQuorum;

    /** The running processes of one cluster. */
    private record Side(List<PeerProcess> processes) {
        boolean hasQuorum() {
            return processes.stream()
                    .map(PeerProcess::report)
                    .anyMatch(NodeHealthReport::hasQuorum);
        }

        boolean hasMajority() {
            return isMajority(_ -> true);
        }

        boolean isMajority(Predicate<PeerProcess> counts) {
            Handshake hello = processes.getFirst().hello();
            int size = hello.size().agreedSizeOrElse(hello.wanted()).nodeCount();
            return 2 * processes.stream().filter(counts).map(PeerProcess::node).distinct().count()
                    > size;
        }

        /** Returns true if this side serves instead of the local side. */
        boolean outranks(Side local) {
            boolean isAnyUnfenced = !processes.stream().allMatch(PeerProcess::isFenced);
            if (!hasQuorum() || !local.hasQuorum()) {
                return hasQuorum() && isAnyUnfenced;
            }
            if (!hasMajority()) {
                return isAnyUnfenced && !local.hasMajority() && isOlderThan(local);
            }
            return isServing() == local.isServing() ? isOlderThan(local) : isServing();
        }

        boolean isServing() {
            return isMajority(process -> !process.isFenced());
        }

        boolean isOlderThan(Side other) {
            return startedAtMillis() <= other.startedAtMillis();
        }

        long startedAtMillis() {
            return processes.stream().mapToLong(it -> it.hello().startedAtMillis()).min().orElse(0);
        }
    }

    /**
     * Creates the rules.
     *
     * @param isRecovered whether {@code cluster recover} chose this node, if it has no cluster
     */
    FencingRules(Membership membership, PeerProcessRegistry processes, boolean isRecovered) {
        this.membership = membership;
        this.processes = processes;
        this.isRecovered = isRecovered;
    }

    /**
     * Returns the fence of the local process; null if the process may serve.
     *
     * @param canCommit whether any local replica has a quorum of voters that are not fenced
     */
    @Nullable FencingReason of(PeerProcess own, boolean canCommit) {
        NodeIdentity self = membership.identity();
        if (membership.nextBootstrapStep() == Membership.Step.BEGIN_WITH_DATA
                && self.nodeIndex() != 0
                && !isRecovered) {
            return new FencingReason(
                    "this node has data that belongs to no cluster, and only node 0 founds a"
                        + " cluster from existing data. Move the data away, and restart this node"
                        + " with an empty data directory. To found the cluster from this node"
                        + " instead, stop it and run `sierradb cluster recover`");
        }
        if (self.clusterId() == null) {
            return null;
        }
        FencingReason ofDuplicate = ofDuplicate(own, canCommit);
        if (ofDuplicate != null) {
            return ofDuplicate;
        }
        if (membership.lostDisks().contains(self.nodeIndex(), self.incarnation())) {
            return new FencingReason(
                    "a recovery has declared the disk of this node lost. Move the data away, and"
                            + " restart this node with an empty data directory");
        }
        return ofForeignNodes(own);
    }

    /**
     * Obeys a member that prefers another process to this one. Outdated processes may regard each
     * other as the members, so a process that cannot commit also obeys any node that has a quorum.
     */
    private @Nullable FencingReason ofDuplicate(PeerProcess own, boolean canCommit) {
        for (PeerProcess judge : processes.all().filter(processes::belongs).toList()) {
            NodeHealthReport report = judge.report();
            if (!(processes.isChosen(judge) || (report.hasQuorum() && !canCommit))) {
                continue;
            }
            for (Claim claim : report.claims()) {
                if (claim.verdict() == Verdict.REJECTED
                        && claim.refersTo(own.node(), own.hello())) {
                    return new FencingReason(
                            "the process at %s is node %d of this cluster. Stop this process"
                                    .formatted(claim.memberAddress(), own.node()));
                }
            }
        }
        return null;
    }

    /**
     * A node that is down counts towards the majority of its last known cluster, so that an outage
     * neither fences a majority nor releases the minority.
     */
    private @Nullable FencingReason ofForeignNodes(PeerProcess own) {
        Map<UUID, List<PeerProcess>> others = new TreeMap<>();
        Set<Integer> foreign = new TreeSet<>();
        for (PeerProcess other : processes.all().filter(it -> isForeign(it.hello())).toList()) {
            others.computeIfAbsent(other.hello().clusterId(), _ -> new ArrayList<>()).add(other);
            foreign.add(other.node());
        }
        List<Side> sides = others.values().stream().map(Side::new).toList();
        hasSeenForeignQuorum |= sides.stream().anyMatch(Side::hasQuorum);
        membership.knownNodes().stream()
                .filter(node -> isForeign(Objects.requireNonNull(membership.handshakeOf(node))))
                .forEach(foreign::add);
        if (foreign.isEmpty()) {
            return null;
        }
        Side side = new Side(Stream.concat(Stream.of(own), processes.members()).toList());
        int nodeCount = membership.size().agreedSizeOrElse(membership.targetSize()).nodeCount();
        // A removed node that still runs must not give both sides a majority.
        long members =
                membership.topology().nodesForClusterSize(nodeCount).stream()
                        .filter(node -> node == own.node() || membership.isMember(node))
                        .count();
        if (2 * members > nodeCount) {
            return sides.stream().anyMatch(other -> other.outranks(side))
                    ? fenceBy(foreign, "which takes precedence")
                    : null;
        }
        boolean isContested = 2 * foreign.size() > nodeCount || !others.isEmpty();
        return isContested && (!side.hasQuorum() || hasSeenForeignQuorum)
                ? fenceBy(foreign, "and the cluster of this node has no majority of the nodes")
                : null;
    }

    private boolean isForeign(Handshake hello) {
        return membership.clusterIdentity().isFromOtherCluster(hello);
    }

    private FencingReason fenceBy(Set<Integer> nodes, String circumstance) {
        List<String> addresses =
                processes
                        .all()
                        .map(PeerProcess::hello)
                        .filter(this::isForeign)
                        .map(Handshake::address)
                        .toList();
        return new FencingReason(
                "nodes %s belong to another cluster%s, %s. %s. If you keep this node and it stays fenced, restart it"
                        .formatted(
                                nodes,
                                addresses.isEmpty() ? "" : " and run at " + addresses,
                                circumstance,
                                FencingReason.CHOOSE_CLUSTER));
    }
}
