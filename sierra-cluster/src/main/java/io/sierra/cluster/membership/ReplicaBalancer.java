package io.sierra.cluster.membership;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Finds the most even assignment of partitions to nodes that a constraint permits and, among such
 * assignments, one with the fewest moves.
 *
 * <p>This is a minimum-cost flow problem, solved by successive shortest paths. An edge between two
 * nodes passes a partition from one to the other, and costs -1, 0 or 1 moves. All releases must
 * compute the same result, so even the order in which ties are broken must never change.
 */
final class ReplicaBalancer {
    /** Weights that rank paths by balance, then by moves, then by their number of edges. */
    private static final long LOAD_WEIGHT = 1L << 32;

    private static final long MOVE_WEIGHT = 1L << 16;
    private static final int COSTS = 3;
    private static final int NONE = -1;

    /** Decides whether a node may hold a partition together with the {@code others}. */
    interface Constraint {
        boolean permits(int partitionId, List<Integer> others, int node);
    }

    private final int[][] before;
    private final int[] nodes;
    private final Constraint constraint;
    private final List<List<Integer>> holders = new ArrayList<>();
    private final int[] loads;

    /** By cost + 1, source and destination: the number of partitions that can pass that way. */
    private final int[][][] edges;

    private int cursor;

    private ReplicaBalancer(int[][] before, int[] nodes, Constraint constraint) {
        this.before = before;
        this.nodes = nodes;
        this.constraint = constraint;
        this.loads = new int[nodes[nodes.length - 1] + 1];
        this.edges = new int[COSTS][loads.length][loads.length];
    }

    /**
     * Assigns each partition to {@code copies} nodes.
     *
     * @param before the previous nodes of each partition
     * @param nodes the available nodes, sorted
     */
    static int[][] assign(int[][] before, int[] nodes, int copies, Constraint constraint) {
        ReplicaBalancer balancer = new ReplicaBalancer(before, nodes, constraint);
        for (int id = 0; id < before.length; id++) {
            balancer.place(id, copies);
        }
        boolean isImproved = true;
        while (isImproved) {
            isImproved = balancer.improve();
        }
        return balancer.holders.stream()
                .map(row -> row.stream().mapToInt(Integer::intValue).toArray())
                .toArray(int[][]::new);
    }

    /** Places a partition with the fewest moves. */
    private void place(int id, int copies) {
        List<Integer> row = new ArrayList<>(copies);
        while (row.size() < copies) {
            row.add(
                    IntStream.of(nodes)
                            .boxed()
                            .filter(node ->
                                    !row.contains(node) && constraint.permits(id, row, node))
                            .min(
                                    Comparator.comparingInt((Integer node) -> cost(id, node))
                                            .thenComparingInt(node -> loads[node])
                                            .thenComparingInt(node -> node))
                            .orElseThrow());
        }
        holders.add(row);
        count(id, 1);
    }

    private int cost(int id, int node) {
        for (int holder : before[id]) {
            if (holder == node) {
                return 0;
            }
        }
        return 1;
    }

    private boolean canPass(int id, int from, int to) {
        List<Integer> others = new ArrayList<>(holders.get(id));
        return !others.contains(to)
                && others.remove(/* element */ (Integer) from)
                && constraint.permits(id, others, to);
    }

    /**
     * Adds a partition to the loads and edges, or subtracts the partition if {@code sign} is -1.
     */
    private void count(int id, int sign) {
        for (int from : holders.get(id)) {
            loads[from] += sign;
            for (int to : nodes) {
                if (canPass(id, from, to)) {
                    edges[cost(id, to) - cost(id, from) + 1][from][to] += sign;
                }
            }
        }
    }

    /** Returns the lowest cost of an edge, or {@link #COSTS} if there is no edge. */
    private int cheapest(int from, int to) {
        for (int cost = -1; cost <= 1; cost++) {
            if (edges[cost + 1][from][to] > 0) {
                return cost;
            }
        }
        return COSTS;
    }

    /** Shifts one unit of load along the best path (Bellman-Ford); returns false if none helps. */
    private boolean improve() {
        long[] distances = IntStream.of(loads).mapToLong(load -> -LOAD_WEIGHT * load).toArray();
        int[] previous = new int[loads.length];
        Arrays.fill(previous, NONE);
        boolean isChanged = true;
        while (isChanged) {
            isChanged = false;
            for (int from : nodes) {
                for (int to : nodes) {
                    int cost = cheapest(from, to);
                    long distance = distances[from] + MOVE_WEIGHT * cost + 1;
                    if (cost != COSTS && distance < distances[to]) {
                        distances[to] = distance;
                        previous[to] = from;
                        isChanged = true;
                    }
                }
            }
        }
        int end = NONE;
        long best = 0;
        for (int node : nodes) {
            long total = distances[node] + LOAD_WEIGHT * (loads[node] + 1);
            if (total < best) {
                best = total;
                end = node;
            }
        }
        for (int to = end; to != NONE && previous[to] != NONE; to = previous[to]) {
            pass(previous[to], to);
        }
        return end != NONE;
    }

    private void pass(int from, int to) {
        int cost = cheapest(from, to);
        for (int i = 0; i < before.length; i++) {
            cursor = (cursor + 1) % before.length;
            if (cost(cursor, to) - cost(cursor, from) == cost && canPass(cursor, from, to)) {
                count(cursor, -1);
                Collections.replaceAll(holders.get(cursor), from, to);
                count(cursor, 1);
                return;
            }
        }
        throw new IllegalStateException(
                "no partition can move from node %d to node %d".formatted(from, to));
    }
}
