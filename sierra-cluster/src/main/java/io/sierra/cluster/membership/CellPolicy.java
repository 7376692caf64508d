package io.sierra.cluster.membership;

import io.sierra.cluster.membership.Topology.Step;
import io.sierra.storage.meta.FormatFeatures;
import java.util.List;
import java.util.Objects;

/**
 * Decides when a cluster places its replicas in cells. A new cluster does, and a cluster with cells
 * keeps them as long as its zones permit. A scattered cluster stays scattered until an operator
 * asks for cells. Not thread-safe.
 */
record CellPolicy(Membership membership) {
    /** Returns the step that follows {@code current}, with cells if the cluster is to have them. */
    Step applyTo(Step next, Step current) {
        if (CellDivision.obstacleIn(next) != null) {
            return next;
        }
        if (current.hasCells() || isContinuingClusterWithCells()) {
            return next.withCells(CellDivision.divide(next, current.effectiveCells()));
        }
        // A single cell is not recorded, so that a small cluster can still be downgraded.
        if (next.cellCount() == 1) {
            return next;
        }
        if (isNewCluster()) {
            return next.withCells(CellDivision.divide(next, List.of()));
        }
        return current.cellCount() == 1 ? grownFromOneCell(next, current) : next;
    }

    /** Uses cells if the old nodes stay together, because only the new nodes then copy data. */
    private static Step grownFromOneCell(Step next, Step current) {
        List<List<Integer>> cells = CellDivision.divide(next, current.effectiveCells());
        return cells.stream().anyMatch(cell -> cell.containsAll(current.zones().keySet()))
                ? next.withCells(cells)
                : next;
    }

    /** Returns true until the nodes have agreed on their first placement. */
    boolean isNewCluster() {
        return !membership.topology().exists() && membership.reportedSize().nodeCount() == 0;
    }

    /** A restore or recovery keeps the features of the store, but not the topology. */
    private boolean isContinuingClusterWithCells() {
        return !membership.topology().exists()
                && membership.announcedFeatures().needed().contains(FormatFeatures.CELLS);
    }

    /** Describes the cells of a step, or why it has none. */
    CellLayout layoutOf(Step step) {
        if (!step.effectiveCells().isEmpty()) {
            return new CellLayout(step.effectiveCells(), "");
        }
        if (step.replicationFactor() == 1) {
            return new CellLayout(List.of(), ""); // a single replica cannot be scattered
        }
        String reason =
                Objects.requireNonNullElse(
                        CellDivision.obstacleIn(step),
                        "the replicas stay scattered until you run `sierradb cluster rebalance"
                                + " --cells`");
        return new CellLayout(List.of(), reason);
    }
}
