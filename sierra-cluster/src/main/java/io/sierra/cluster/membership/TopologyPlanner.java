package io.sierra.cluster.membership;

import static io.sierra.cluster.membership.TopologyAgreement.isMajority;

import io.sierra.cluster.membership.ClusterSize.Wanted;
import io.sierra.cluster.membership.Topology.Step;
import java.io.IOException;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.IntPredicate;

/**
 * Checks whether the cluster can make the change that an operator asks for, and computes the
 * resulting {@link Topology}. Changes nothing. Not thread-safe.
 */
public final class TopologyPlanner {
    private final Membership membership;
    private final TopologyAgreement agreement;
    private final CellPolicy cellPolicy;

    public TopologyPlanner(Membership membership, TopologyAgreement agreement) {
        this.membership = membership;
        this.agreement = agreement;
        this.cellPolicy = new CellPolicy(membership);
    }

    /**
     * Returns the topology after a resize. A node of unknown zone is assumed in the smallest zone.
     */
    public Topology planResize(Wanted wanted) {
        Step step = agreement.stepFor(wanted);
        if (agreement.currentStep().hasZones() && !step.hasZones()) {
            SortedMap<Integer, String> zones = new TreeMap<>(step.zones());
            zones.replaceAll((node, _) -> agreement.zoneOf(node));
            Comparator<String> bySize =
                    Comparator.comparingInt(name -> Collections.frequency(zones.values(), name));
            zones.replaceAll((_, name) ->
                    name.isEmpty()
                            ? Collections.min(agreement.currentStep().zones().values(), bySize)
                            : name);
            step = new Step(step.replicationFactor(), zones);
        }
        Topology next = agreement.after(step, /* resizeNumber= */ 0);
        return next.exists() ? next : new Topology(0, 0, List.of(step));
    }

    /**
     * Returns the topology without a node.
     *
     * @param minNodes the fewest nodes that must remain
     * @param voters the current voters, by partition id
     * @param hasLeader tests a partition id
     * @throws IllegalArgumentException if the node can never be removed from this cluster
     * @throws IOException if the node cannot be removed now
     */
    public Topology planRemoval(
            int node, int minNodes, List<List<Integer>> voters, IntPredicate hasLeader)
            throws IOException {
        Step current = agreement.currentStep();
        SortedMap<Integer, String> zones = new TreeMap<>(current.zones());
        String rejection = "cannot remove node " + node + ": ";
        if (zones.remove(node) == null) {
            throw new IllegalArgumentException(
                    rejection + "the index must be one of " + zones.keySet());
        }
        if (zones.size() < minNodes) {
            throw new IllegalArgumentException(
                    rejection
                            + "the cluster needs at least %d nodes for its replicas. "
                                    .formatted(minNodes)
                            + remedyForTooFewNodes(node));
        }
        for (int id = 0; id < voters.size(); id++) {
            List<Integer> holders = voters.get(id);
            boolean isAffected = holders.isEmpty() || holders.contains(node);
            boolean isMajorityUp = isMajority(holders, agreement::isLive);
            if (isAffected && !(isMajorityUp && hasLeader.test(id))) {
                String message =
                        rejection
                                + "partition %d has no leader with a quorum, so the removal could lose events. Start any node that is down, and repeat the command. If disks are permanently lost, first run `sierradb cluster recover-partitions`"
                                        .formatted(id);
                throw isMajorityUp ? new NoLeaderException(message) : new IOException(message);
            }
        }
        if (!membership.size().isAgreed()) {
            throw new IOException(rejection + "start all nodes, which must join the cluster once");
        }
        // Two halves of the cluster would each be a majority of the nodes that remain.
        for (Collection<Integer> nodes : List.of(current.zones().keySet(), zones.keySet())) {
            if (!isMajority(nodes, agreement::isLive)) {
                throw new IOException(
                        rejection
                                + "more than half of the nodes %s must be up. Start or replace the nodes that are down"
                                        .formatted(nodes));
            }
            if (membership.topology().awaitsMajority()
                    || !isMajority(nodes, agreement::hasAdopted)) {
                throw new IOException(
                        rejection
                                + "the previous change is not confirmed yet. Start or replace any"
                                + " node that is down, and repeat the command");
            }
        }
        Step next = new Step(Math.min(current.replicationFactor(), zones.size()), zones);
        return agreement.append(
                cellPolicy.applyTo(next, current),
                Topology.removalAfter(membership.latestResizeRequest().number()));
    }

    /**
     * Returns the topology with cells, which is the current topology if that has cells.
     *
     * @throws IllegalArgumentException if the nodes cannot be divided into cells
     * @throws IOException if the cluster cannot adopt cells now
     */
    public Topology planCellMigration() throws IOException {
        Step current = agreement.currentStep();
        if (current.hasCells()) {
            return membership.topology();
        }
        String rejection = "cannot move the replicas into cells: ";
        List<Integer> down =
                current.zones().keySet().stream().filter(it -> !agreement.isLive(it)).toList();
        if (!down.isEmpty()) {
            throw new IOException(
                    rejection
                            + "all nodes must be up. Start or replace the nodes %s, and repeat the command"
                                    .formatted(down));
        }
        if (!membership.size().isAgreed()
                || membership.topology().awaitsMajority()
                || membership.targetSize().nodeCount() != current.zones().size()
                || !agreement.isUnanimous()) {
            throw new IOException(
                    rejection
                            + "another change of the cluster is pending. Complete it as `sierradb"
                            + " cluster status` advises, and repeat the command");
        }
        String obstacle = CellDivision.obstacleIn(current);
        if (obstacle != null) {
            throw new IllegalArgumentException(rejection + obstacle);
        }
        return agreement.append(
                current.withCells(CellDivision.divide(current, current.effectiveCells())),
                membership.resizeRequest().number());
    }

    /** A resize waits for all nodes, so a node that is down can only be replaced. */
    private String remedyForTooFewNodes(int node) {
        int count = agreement.currentStep().zones().size() + 1;
        List<Integer> nodes =
                Topology.nodesAfterResize(agreement.currentStep().zones().keySet(), count);
        int added =
                nodes.stream()
                        .filter(it -> !agreement.currentStep().zones().containsKey(it))
                        .findFirst()
                        .orElseThrow();
        String emptyNode = "start an empty node with --node-index %d --node-count %d";
        if (!agreement.isLive(node)) {
            return "To replace the node, "
                    + emptyNode.formatted(node, agreement.currentStep().zones().lastKey() + 1);
        }
        return "First %srun `sierradb cluster resize %d`, and then repeat the command"
                .formatted(
                        agreement.isLive(added)
                                ? ""
                                : emptyNode.formatted(added, nodes.getLast() + 1) + ", and ",
                        count);
    }
}
