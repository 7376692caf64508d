package io.sierra.cluster.membership;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import io.sierra.cluster.partition.ElectionTerms;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The agreed history of a cluster's nodes, availability zones and cells, for a cluster that uses
 * zones or cells, or has removed a node. Replica placement is a pure function of {@code steps}:
 * each step moves as few replicas as possible from the step before.
 *
 * @param number increases with each agreement, and continues the numbers of the cluster size
 * @param resizeNumber number of the resize request that the last step fulfills; 0 if none
 * @param steps the successive node sets; the first has cells, or else the nodes 0 to N - 1 and no
 *     zones
 */
public record Topology(
        @JsonProperty("number") long number,
        @JsonProperty("resize_number") long resizeNumber,
        @JsonProperty("steps") List<Step> steps)
        implements Comparable<Topology> {
    /** The topology of a cluster whose size alone determines the placement. */
    public static final Topology NONE = new Topology(0, 0, List.of());

    /**
     * The upper half of a resize number counts the phases of removals, and is odd while a removal
     * is pending. Each phase thus outranks all requests that were made without knowledge of it.
     */
    private static final int PHASE_SHIFT = 32;

    /** Total order, in which a removal wins over a concurrent change of zones. */
    private static final Comparator<Topology> ORDER =
            Comparator.comparingLong(Topology::resizeNumber)
                    .thenComparingLong(Topology::number)
                    .thenComparing(topology -> topology.steps.toString());

    /**
     * The nodes of the cluster at one time.
     *
     * @param zones zone names by node index; all names are empty in a cluster without zones
     * @param cells the nodes of each cell; empty if any nodes may share a partition
     */
    public record Step(
            @JsonProperty("replication_factor") int replicationFactor,
            @JsonProperty("zones") SortedMap<Integer, String> zones,
            @JsonProperty("cells")
                    @JsonInclude(JsonInclude.Include.NON_EMPTY)
                    @JsonSetter(nulls = Nulls.AS_EMPTY)
                    List<List<Integer>> cells) {
        public Step {
            zones = Collections.unmodifiableSortedMap(new TreeMap<>(zones));
            cells = cells.stream().map(List::copyOf).toList();
        }

        /** Creates a step without cells. */
        public Step(int replicationFactor, SortedMap<Integer, String> zones) {
            this(replicationFactor, zones, List.of());
        }

        /** Returns the step with the nodes 0 to {@code nodeCount - 1} and no zones. */
        public static Step withoutZones(int nodeCount, int replicationFactor) {
            SortedMap<Integer, String> zones = new TreeMap<>();
            IntStream.range(0, nodeCount).forEach(node -> zones.put(node, ""));
            return new Step(replicationFactor, zones);
        }

        Step withCells(List<List<Integer>> divided) {
            return new Step(replicationFactor, zones, divided);
        }

        public boolean hasCells() {
            return !cells.isEmpty();
        }

        /** Returns the number of cells for which the nodes suffice. */
        int cellCount() {
            return zones.size() / replicationFactor;
        }

        /** Like {@link #cells}, but nodes that are too few for two cells count as one cell. */
        public List<List<Integer>> effectiveCells() {
            return cellCount() == 1 ? List.of(List.copyOf(zones.keySet())) : cells;
        }

        public boolean hasZones() {
            return !zones.containsValue("");
        }

        /**
         * Returns the most replicas of a partition in one zone: a minority, if that is possible.
         */
        public int maxReplicasPerZone() {
            Map<String, Integer> sizes = new HashMap<>();
            zones.values().forEach(zone -> sizes.merge(zone, 1, Integer::sum));
            return IntStream.rangeClosed(
                            Math.max(1, (replicationFactor - 1) / 2), replicationFactor)
                    .filter(limit ->
                            sizes.values().stream().mapToInt(size -> Math.min(size, limit)).sum()
                                    >= replicationFactor)
                    .findFirst()
                    .orElseThrow();
        }

        /** The text breaks ties between topologies, so all releases must produce the same. */
        @Override
        public String toString() {
            return "Step[replicationFactor="
                    + replicationFactor
                    + ", zones="
                    + zones
                    + (hasCells() ? ", cells=" + cells : "")
                    + "]";
        }
    }

    public Topology {
        steps = List.copyOf(steps);
    }

    /** Throws {@link IllegalArgumentException} unless a cluster can have this many nodes. */
    public static void checkNodeCount(int nodeCount) {
        if (nodeCount < 2 || nodeCount > ElectionTerms.MAX_NODES) {
            throw new IllegalArgumentException(
                    "the node count N must be between 2 and %d, but got %d"
                            .formatted(ElectionTerms.MAX_NODES, nodeCount));
        }
    }

    /** Returns true if the last step is a removal that a majority has yet to adopt. */
    boolean awaitsMajority() {
        return (resizeNumber >>> PHASE_SHIFT) % 2 == 1;
    }

    /** Returns the resize number for a pending removal that follows a request. */
    static long removalAfter(long resizeNumber) {
        return (((resizeNumber >>> PHASE_SHIFT) + 1) | 1) << PHASE_SHIFT;
    }

    /** Returns this topology after a majority has adopted its pending removal. */
    Topology confirmed() {
        return new Topology(number + 1, ((resizeNumber >>> PHASE_SHIFT) + 1) << PHASE_SHIFT, steps);
    }

    public boolean exists() {
        return !steps.isEmpty();
    }

    /**
     * Returns true if any step has cells, so that only a release with cells can follow the steps.
     */
    public boolean hasEverUsedCells() {
        return steps.stream().anyMatch(Step::hasCells);
    }

    /**
     * Returns the sorted node indexes at a cluster size. A smaller cluster drops the highest
     * indexes, and a larger cluster adds the lowest unused indexes.
     */
    public List<Integer> nodesForClusterSize(int nodeCount) {
        return nodesAfterResize(exists() ? steps.getLast().zones.keySet() : Set.of(), nodeCount);
    }

    /** Like {@link #nodesForClusterSize}, for a cluster that consists of {@code nodes}. */
    public static List<Integer> nodesAfterResize(Collection<Integer> nodes, int nodeCount) {
        return Stream.concat(nodes.stream().sorted(), IntStream.range(0, nodeCount).boxed())
                .distinct()
                .limit(nodeCount)
                .sorted()
                .toList();
    }

    /** Returns true if a topology exists and does not contain the node. */
    public boolean excludes(int node) {
        return exists() && !steps.getLast().zones.containsKey(node);
    }

    /** Returns the last agreed zone of a current or former node; empty if there is none. */
    public String zoneOf(int node) {
        for (Step step : steps.reversed()) {
            String zone = step.zones.get(node);
            if (zone != null) {
                return zone;
            }
        }
        return "";
    }

    @Override
    public int compareTo(Topology other) {
        return equals(other) ? 0 : ORDER.compare(this, other);
    }
}
