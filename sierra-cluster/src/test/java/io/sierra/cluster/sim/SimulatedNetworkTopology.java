package io.sierra.cluster.sim;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/** The directed network links between simulated nodes. */
public final class SimulatedNetworkTopology {
    private final RandomGenerator random;
    private final boolean[][] hears;

    /** A pattern of working links. */
    public enum Topology {
        /** All nodes are connected. */
        FULL,
        /** A majority is connected, and the other nodes are isolated. */
        MAJORITY,
        /** One node is connected to all; the other nodes are connected only to that node. */
        HUB,
        /** Nodes outside a majority can send but not receive. */
        ONE_WAY;

        public static Topology any(RandomGenerator random) {
            return values()[random.nextInt(values().length)];
        }
    }

    /** Creates a fully connected network. */
    public SimulatedNetworkTopology(int nodes, RandomGenerator random) {
        this.random = random;
        this.hears = new boolean[nodes][nodes];
        connect(Topology.FULL);
    }

    public boolean isOpen(int from, int to) {
        return hears[to][from];
    }

    /** Cuts a random third of the directed links, and restores the rest. */
    public void cutSome() {
        for (boolean[] row : hears) {
            for (int i = 0; i < row.length; i++) {
                row[i] = random.nextInt(3) > 0;
            }
        }
    }

    /** Applies a topology, assigning the nodes to its roles at random. */
    public void connect(Topology topology) {
        int nodes = hears.length;
        List<Integer> order = new ArrayList<>(IntStream.range(0, nodes).boxed().toList());
        Collections.shuffle(order, random);
        int majority = nodes / 2 + 1;
        for (int from = 0; from < nodes; from++) {
            for (int to = 0; to < nodes; to++) {
                int x = order.indexOf(from);
                int y = order.indexOf(to);
                hears[to][from] =
                        switch (topology) {
                            case FULL -> true;
                            case MAJORITY -> x < majority && y < majority;
                            case HUB -> x == 0 || y == 0;
                            case ONE_WAY -> y < majority;
                        };
            }
        }
    }
}
