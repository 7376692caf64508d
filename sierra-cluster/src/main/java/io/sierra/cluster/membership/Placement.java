package io.sierra.cluster.membership;

import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Nodes that hold each partition, and the one that leads it if all are up. The placement follows
 * from three numbers that all nodes know, and from nothing else.
 *
 * <p>Numbers of copies and of leaderships differ by one at most between nodes. The table is built
 * from one node up: each further node takes copies from those that have most, and a cluster that
 * grows by a node moves only what that node gets.
 *
 * <p>The table must never change once there is data: partitions would be looked for where they are
 * not.
 */
public final class Placement {
    private final int[][] replicas;
    private final int nodeCount;

    private Placement(int[][] replicas, int nodeCount) {
        this.replicas = replicas;
        this.nodeCount = nodeCount;
    }

    /**
     * Computes the placement in a cluster.
     *
     * @param nodeCount at least 1; nodes have the indexes 0 to {@code nodeCount - 1}
     * @param replicationFactor copies of each partition, 1 to {@code nodeCount}
     */
    public static Placement of(int partitionCount, int nodeCount, int replicationFactor) {
        if (nodeCount < 1) {
            throw new IllegalArgumentException("node count must be at least 1, not " + nodeCount);
        }
        if (replicationFactor < 1 || replicationFactor > nodeCount) {
            throw new IllegalArgumentException(
                    "replication factor must be 1 to %d, not %d"
                            .formatted(nodeCount, replicationFactor));
        }
        int[][] replicas = new int[partitionCount][1]; // of node 0
        for (int node = 1; node < nodeCount; node++) {
            new Growth(replicas, node).add(replicationFactor);
        }
        spreadHeirs(replicas, nodeCount);
        return new Placement(replicas, nodeCount);
    }

    /** Placement of a lone node. */
    public static Placement alone(int partitionCount) {
        return of(partitionCount, 1, 1);
    }

    /** Node indexes of a partition's replicas, the preferred leader first. */
    public List<Integer> replicasOf(int partitionId) {
        return IntStream.of(replicas[partitionId]).boxed().toList();
    }

    public int nodeCount() {
        return nodeCount;
    }

    /** Varies the successors for a leader's partitions: they should not all go to one node. */
    private static void spreadHeirs(int[][] replicas, int nodeCount) {
        int[][] heirs = new int[nodeCount][nodeCount];
        for (int[] nodes : replicas) {
            int leader = nodes[0];
            int[] others =
                    IntStream.of(nodes)
                            .skip(1)
                            .boxed()
                            .sorted(
                                    Comparator.comparingInt((Integer node) -> heirs[leader][node])
                                            .thenComparing(Comparator.naturalOrder()))
                            .mapToInt(Integer::intValue)
                            .toArray();
            System.arraycopy(others, 0, nodes, 1, others.length);
            if (others.length > 0) {
                heirs[leader][others[0]]++;
            }
        }
    }

    /** Addition of a node, whose index is the number of nodes before it. */
    private static final class Growth {
        private final int[][] replicas;
        private final int added;
        private final int[] copies;
        private final int[] leaderships;

        /** Partitions in an order of this node's own, so that it gets some of all kinds. */
        private final int[] order;

        /** Place in that order from which on a partition of each node is looked for. */
        private final int[] cursors;

        Growth(int[][] replicas, int added) {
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
                    leadOne();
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
            level();
        }

        /** Evens out copies: leaderships of the new node may come from only a few others. */
        private void level() {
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

        private int[] followedByOnly(int follower, int stranger) {
            return Arrays.stream(replicas)
                    .filter(nodes -> indexOf(nodes, follower) > 0 && indexOf(nodes, stranger) < 0)
                    .findFirst()
                    .orElseThrow();
        }

        /** Nodes before the new one, those with most first. */
        private List<Integer> fullest(int[] counts, int[] thenCounts) {
            return IntStream.range(0, added)
                    .boxed()
                    .sorted(
                            Comparator.comparingInt((Integer node) -> -counts[node])
                                    .thenComparingInt(node -> -thenCounts[node])
                                    .thenComparing(Comparator.naturalOrder()))
                    .toList();
        }

        private void leadOne() {
            int leader = fullest(leaderships, copies).getFirst();
            int[] nodes = replicas[next(leader, /* leading= */ true)];
            nodes[indexOf(nodes, added)] = leader;
            nodes[0] = added;
            leaderships[leader]--;
            leaderships[added]++;
        }

        /** Takes the place of the fullest node that has a partition to give. */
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

        /** Next partition that a node leads, or follows, and the new one does not; or -1. */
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

        /** Finalizer of SplitMix64 (Steele, Lea and Flood, 2014) over both numbers. */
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
