package io.sierra.cluster.membership;

import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Assigns the replicas and the preferred leader of each partition to nodes. A pure function of the
 * partition count, node count and replication factor, or of a {@link Topology}.
 *
 * <p>Replica and leader counts differ by at most one between nodes. The table is built by adding
 * one node at a time, each taking replicas from the most loaded nodes, so growing a cluster by one
 * node moves only that node's share.
 *
 * <p>If a step of the topology has cells, {@link CellAssignment} gives each partition to a cell,
 * and the partitions of each cell are balanced among its nodes.
 *
 * <p>The algorithm must never change, or existing partitions would be sought on the wrong nodes.
 */
public final class ReplicaPlacement {
    private final int[][] replicas;

    private ReplicaPlacement(int[][] replicas) {
        this.replicas = replicas;
    }

    /**
     * Computes the placement in a cluster.
     *
     * @param nodeCount at least 1; nodes have the indexes 0 to {@code nodeCount - 1}
     * @param replicationFactor copies of each partition, 1 to {@code nodeCount}
     */
    public static ReplicaPlacement of(int partitionCount, int nodeCount, int replicationFactor) {
        if (nodeCount < 1) {
            throw new IllegalArgumentException("node count must be at least 1, not " + nodeCount);
        }
        if (replicationFactor < 1 || replicationFactor > nodeCount) {
            throw new IllegalArgumentException(
                    "replication factor must be 1 to %d, not %d"
                            .formatted(nodeCount, replicationFactor));
        }
        int[][] replicas = new int[partitionCount][1]; // initially all on node 0
        for (int node = 1; node < nodeCount; node++) {
            new NodeAddition(replicas, node).add(replicationFactor);
        }
        spreadSuccessors(replicas, nodeCount);
        return new ReplicaPlacement(replicas);
    }

    /** Computes the placement after the steps of a topology. */
    public static ReplicaPlacement of(int partitionCount, Topology topology) {
        List<Topology.Step> steps = topology.steps();
        Topology.Step first = steps.getFirst();
        ReplicaPlacement placement =
                first.hasCells()
                        ? new ReplicaPlacement(new int[partitionCount][0]).after(first)
                        : of(partitionCount, first.zones().size(), first.replicationFactor());
        for (Topology.Step step : steps.subList(1, steps.size())) {
            placement = placement.after(step);
        }
        return placement;
    }

    private ReplicaPlacement after(Topology.Step step) {
        int[][] next =
                step.hasCells()
                        ? balanceCells(step)
                        : balance(replicas, step.zones().keySet(), step);
        spreadSuccessors(next, step.zones().lastKey() + 1);
        return new ReplicaPlacement(next);
    }

    private int[][] balanceCells(Topology.Step step) {
        int[][] next = new int[replicas.length][];
        List<List<Integer>> partitions = CellAssignment.assign(replicas, step.cells());
        for (int cell = 0; cell < partitions.size(); cell++) {
            // In the order of the ids, a node's turns could all fall on the same bucket.
            List<Integer> ids =
                    partitions.get(cell).stream()
                            .sorted(Comparator.comparingLong(id -> NodeAddition.mix(id, 0)))
                            .toList();
            int[][] before = ids.stream().map(id -> replicas[id]).toArray(int[][]::new);
            int[][] balanced = balance(before, step.cells().get(cell), step);
            for (int i = 0; i < balanced.length; i++) {
                next[ids.get(i)] = balanced[i];
            }
        }
        return next;
    }

    /** Balances the replicas within the zone limit, and then the leaders among the replicas. */
    private static int[][] balance(
            int[][] replicas, Collection<Integer> among, Topology.Step step) {
        int[] nodes = among.stream().mapToInt(Integer::intValue).sorted().toArray();
        String[] zones = new String[step.zones().lastKey() + 1];
        step.zones().forEach((node, zone) -> zones[node] = zone);
        int limit = step.maxReplicasPerZone();
        int[][] next =
                ReplicaBalancer.assign(
                        replicas,
                        nodes,
                        step.replicationFactor(),
                        (_, others, node) ->
                                others.stream()
                                                .filter(other -> zones[other].equals(zones[node]))
                                                .count()
                                        < limit);
        int[][] leaders =
                ReplicaBalancer.assign(
                        Arrays.stream(replicas)
                                .map(row -> Arrays.copyOf(row, Math.min(1, row.length)))
                                .toArray(int[][]::new),
                        nodes,
                        /* copies= */ 1,
                        (id, _, node) -> NodeAddition.indexOf(next[id], node) >= 0);
        for (int id = 0; id < next.length; id++) {
            next[id][NodeAddition.indexOf(next[id], leaders[id][0])] = next[id][0];
            next[id][0] = leaders[id][0];
        }
        return next;
    }

    /** Node indexes of a partition's replicas, the preferred leader first. */
    public List<Integer> replicasOf(int partitionId) {
        return IntStream.of(replicas[partitionId]).boxed().toList();
    }

    /** Varies each partition's second replica, so that a failed leader's load is spread. */
    private static void spreadSuccessors(int[][] replicas, int nodeCount) {
        int[][] successors = new int[nodeCount][nodeCount];
        for (int[] nodes : replicas) {
            int leader = nodes[0];
            int[] others =
                    IntStream.of(nodes)
                            .skip(1)
                            .boxed()
                            .sorted(
                                    Comparator.comparingInt(
                                                    (Integer node) -> successors[leader][node])
                                            .thenComparing(Comparator.naturalOrder()))
                            .mapToInt(Integer::intValue)
                            .toArray();
            System.arraycopy(others, 0, nodes, 1, others.length);
            if (others.length > 0) {
                successors[leader][others[0]]++;
            }
        }
    }

    /** Adds one node to the table; the node's index equals the previous node count. */
    private static final class NodeAddition {
        private final int[][] replicas;
        private final int added;
        private final int[] copies;
        private final int[] leaderships;

        /** Partition ids, shuffled per added node so that the node gets a varied share. */
        private final int[] order;

        /** By node: the position in {@link #order} at which the next search starts. */
        private final int[] cursors;

        NodeAddition(int[][] replicas, int added) {
            this.replicas = replicas;
            this.added = added;
            this.copies = new int[added + 1];
            this.leaderships = new int[added + 1];
            this.cursors = new int[added + 1];
            this.order =
                    IntStream.range(0, replicas.length)
                            .boxed()
                            .sorted(
                                    Comparator.comparingLong((Integer id) -> mix(id, added))
                                            .thenComparing(Comparator.naturalOrder()))
                            .mapToInt(Integer::intValue)
                            .toArray();
            for (int[] nodes : replicas) {
                leaderships[nodes[0]]++;
                for (int node : nodes) {
                    copies[node]++;
                }
            }
        }

        void add(int replicationFactor) {
            int wantedLeaderships = replicas.length / (added + 1);
            if (added < replicationFactor) {
                for (int id = 0; id < replicas.length; id++) {
                    replicas[id] = Arrays.copyOf(replicas[id], added + 1);
                    replicas[id][added] = added;
                }
                while (leaderships[added] < wantedLeaderships) {
                    takeLeadership();
                }
                return;
            }
            int wantedCopies = (int) ((long) replicas.length * replicationFactor / (added + 1));
            while (leaderships[added] < wantedLeaderships) {
                take(leaderships, copies, /* leading= */ true);
            }
            while (copies[added] < wantedCopies) {
                take(copies, leaderships, /* leading= */ false);
            }
            balance();
        }

        /** Evens out replica counts after the new node has taken over its leaderships. */
        private void balance() {
            int most = extreme(/* sign= */ 1);
            int least = extreme(/* sign= */ -1);
            while (copies[most] - copies[least] > 1) {
                int[] nodes = followedByOnly(most, least);
                nodes[indexOf(nodes, most)] = least;
                copies[most]--;
                copies[least]++;
                most = extreme(1);
                least = extreme(-1);
            }
        }

        private int extreme(int sign) {
            int found = 0;
            for (int node = 1; node <= added; node++) {
                found = sign * copies[node] > sign * copies[found] ? node : found;
            }
            return found;
        }

        private int[] followedByOnly(int follower, int nonReplica) {
            return Arrays.stream(replicas)
                    .filter(nodes -> indexOf(nodes, follower) > 0 && indexOf(nodes, nonReplica) < 0)
                    .findFirst()
                    .orElseThrow();
        }

        /** Returns the existing nodes, most loaded first. */
        private List<Integer> fullest(int[] counts, int[] thenCounts) {
            return IntStream.range(0, added)
                    .boxed()
                    .sorted(
                            Comparator.comparingInt((Integer node) -> -counts[node])
                                    .thenComparingInt(node -> -thenCounts[node])
                                    .thenComparing(Comparator.naturalOrder()))
                    .toList();
        }

        private void takeLeadership() {
            int leader = fullest(leaderships, copies).getFirst();
            int[] nodes = replicas[next(leader, /* leading= */ true)];
            nodes[indexOf(nodes, added)] = leader;
            nodes[0] = added;
            leaderships[leader]--;
            leaderships[added]++;
        }

        /** Moves one replica to the new node from the most loaded node that has a candidate. */
        private void take(int[] counts, int[] thenCounts, boolean leading) {
            for (int node : fullest(counts, thenCounts)) {
                int id = next(node, leading);
                if (id >= 0) {
                    take(replicas[id], node, leading);
                    return;
                }
            }
            throw new IllegalStateException("no partition can be assigned to node " + added);
        }

        private void take(int[] nodes, int node, boolean leading) {
            nodes[indexOf(nodes, node)] = added;
            copies[node]--;
            copies[added]++;
            if (leading) {
                leaderships[node]--;
                leaderships[added]++;
            }
        }

        /** Returns a partition whose leader or follower role can move to the new node, or -1. */
        private int next(int node, boolean leading) {
            for (int i = 0; i < replicas.length; i++) {
                int id = order[(cursors[node] + i) % replicas.length];
                int[] nodes = replicas[id];
                boolean isNew = leading ? nodes[0] != added : indexOf(nodes, added) < 0;
                if (isNew && (nodes[0] == node) == leading && indexOf(nodes, node) >= 0) {
                    cursors[node] += i + 1;
                    return id;
                }
            }
            return -1;
        }

        /** Hashes both numbers with the SplitMix64 finalizer (Steele et al., 2014). */
        private static long mix(int partitionId, int node) {
            long z = ((long) partitionId << Integer.SIZE | node) + 0x9E37_79B9_7F4A_7C15L;
            z = (z ^ (z >>> 30)) * 0xBF58_476D_1CE4_E5B9L;
            z = (z ^ (z >>> 27)) * 0x94D0_49BB_1331_11EBL;
            return z ^ (z >>> 31);
        }

        private static int indexOf(int[] nodes, int node) {
            for (int i = 0; i < nodes.length; i++) {
                if (nodes[i] == node) {
                    return i;
                }
            }
            return -1;
        }
    }
}
