package io.sierra.cluster.membership;

import io.sierra.cluster.membership.Topology.Step;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Divides the nodes of a cluster into cells: disjoint groups that replicate only among themselves.
 * A cell has as many nodes as a partition has replicas, and the spare nodes join the last cell.
 * Every cell can hold a partition within the {@linkplain Step#maxReplicasPerZone zone limit}.
 *
 * <p>The topology records the result, so a later release may divide nodes differently.
 */
final class CellDivision {
    private final Map<Integer, String> zones;
    private final int cellSize;
    private final int zoneLimit;

    /** The nodes that belong to no cell yet. */
    private final Set<Integer> free;

    private CellDivision(Step step) {
        this.zones = step.zones();
        this.cellSize = step.replicationFactor();
        this.zoneLimit = step.maxReplicasPerZone();
        this.free = new TreeSet<>(zones.keySet());
    }

    /** Returns why the nodes of a step cannot be divided into cells; null if they can. */
    static @Nullable String obstacleIn(Step step) {
        if (step.replicationFactor() == 1) {
            return "replication.factor is 1, so no node replicates to another";
        }
        CellDivision division = new CellDivision(step);
        if (division.canFill(List.of(), step.cellCount() - 1)) {
            return null;
        }
        return ("the zones differ too much in size to form %d cells of %d nodes with at most %d in"
                        + " each zone")
                .formatted(step.cellCount(), step.replicationFactor(), step.maxReplicasPerZone());
    }

    /**
     * Divides the nodes of a step that has no {@linkplain #obstacleIn obstacle}, and keeps the
     * nodes of each previous cell together as far as possible.
     */
    static List<List<Integer>> divide(Step step, List<List<Integer>> previous) {
        CellDivision division = new CellDivision(step);
        List<List<Integer>> remnants = division.remnantsOf(previous, step.cellCount());
        List<Set<Integer>> cells = new ArrayList<>();
        for (int i = 0; i < remnants.size(); i++) {
            cells.add(division.takeCell(remnants.get(i), remnants.subList(i + 1, remnants.size())));
        }
        cells.getLast().addAll(division.free);
        return cells.stream()
                .map(List::copyOf)
                .sorted(
                        Comparator.<List<Integer>>comparingInt(List::size)
                                .thenComparing(List::getFirst))
                .toList();
    }

    /**
     * Returns the remaining nodes of the previous cells that continue, and an empty list for each
     * new cell. A cell with spare nodes comes last.
     */
    private List<List<Integer>> remnantsOf(List<List<Integer>> previous, int cellCount) {
        List<List<Integer>> remnants = new ArrayList<>();
        previous.stream()
                .map(cell -> cell.stream().filter(zones::containsKey).toList())
                .sorted(Comparator.comparingInt(cell -> -cell.size()))
                .limit(cellCount)
                .forEach(remnants::add);
        remnants.addAll(Collections.nCopies(cellCount - remnants.size(), List.of()));
        remnants.sort(Comparator.comparing(cell -> cell.size() > cellSize));
        return remnants;
    }

    /** Completes a remnant, and takes nodes from the later remnants only if it must. */
    private Set<Integer> takeCell(List<Integer> remnant, List<List<Integer>> later) {
        List<Integer> reserved = later.stream().flatMap(List::stream).toList();
        Set<Integer> candidates = new LinkedHashSet<>(remnant);
        free.stream().filter(node -> !reserved.contains(node)).forEach(candidates::add);
        candidates.addAll(reserved.reversed());
        candidates.retainAll(free);

        Set<Integer> cell = new TreeSet<>();
        for (int node : candidates) {
            cell.add(node);
            free.remove(node);
            if (!canFill(cell, later.size())) {
                cell.remove(node);
                free.add(node);
            }
            if (cell.size() == cellSize) {
                return cell;
            }
        }
        throw new IllegalArgumentException("the nodes " + zones + " cannot be divided into cells");
    }

    /**
     * Returns true if the free nodes can complete a cell, and form further cells. That is the case
     * if they suffice for the cell alone, for the further cells alone, and for both together.
     */
    private boolean canFill(Collection<Integer> cell, int furtherCells) {
        int forCell = 0;
        int forFurther = 0;
        int forBoth = 0;
        for (String zone : new TreeSet<>(zones.values())) {
            int room = zoneLimit - countIn(zone, cell);
            if (room < 0) {
                return false;
            }
            int available = countIn(zone, free);
            forCell += Math.min(available, room);
            forFurther += Math.min(available, furtherCells * zoneLimit);
            forBoth += Math.min(available, room + furtherCells * zoneLimit);
        }
        int missing = cellSize - cell.size();
        return forCell >= missing
                && forFurther >= furtherCells * cellSize
                && forBoth >= missing + furtherCells * cellSize;
    }

    private int countIn(String zone, Collection<Integer> nodes) {
        return (int) nodes.stream().filter(node -> zone.equals(zones.get(node))).count();
    }
}
