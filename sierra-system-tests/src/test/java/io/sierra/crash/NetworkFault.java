package io.sierra.crash;

import java.io.IOException;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;

/** Partitions or slows the network between nodes for some seconds, in a random pattern. */
final class NetworkFault implements ClusterFaultScenarios.Fault {
    private static final int MIN_MILLIS = 500;
    private static final int MAX_MILLIS = ScenarioScale.choose(5_000, 12_000);
    private static final int SLOW_KILOBITS = 2_000;

    private final ClusterNetwork network;
    private final int nodes;
    private final SplittableRandom random;

    NetworkFault(ClusterNetwork network, ScenarioContext run) {
        this.network = network;
        this.nodes = run.nodes();
        this.random = run.random();
    }

    @Override
    public String inject(ClusterUnderTest cluster) throws IOException, InterruptedException {
        ClusterNode leader = cluster.busiestLeader();
        int node = leader != null && random.nextBoolean() ? leader.index() : random.nextInt(nodes);
        int other = (node + 1 + random.nextInt(nodes - 1)) % nodes;
        String what =
                switch (random.nextInt(6)) {
                    case 0 -> {
                        for (int i = 0; i < nodes; i++) {
                            if (i != node) {
                                network.separate(node, i);
                            }
                        }
                        yield "node %d was isolated".formatted(node);
                    }
                    case 1 -> {
                        for (int i = 0; i < nodes; i++) {
                            if (i != node) {
                                network.cut(i, node);
                            }
                        }
                        yield "node %d could not receive".formatted(node);
                    }
                    case 2 -> {
                        for (int i = 0; i < nodes; i++) {
                            if (i != node) {
                                network.cut(node, i);
                            }
                        }
                        yield "node %d could not send".formatted(node);
                    }
                    case 3 -> {
                        network.separate(node, other);
                        yield "nodes %d and %d were partitioned".formatted(node, other);
                    }
                    case 4 -> {
                        network.cut(node, other);
                        yield "node %d could not receive from node %d".formatted(other, node);
                    }
                    default -> {
                        network.slowDown(node, SLOW_KILOBITS);
                        yield "node %d had a slow network".formatted(node);
                    }
                };
        long millis = random.nextInt(MIN_MILLIS, MAX_MILLIS);
        TimeUnit.MILLISECONDS.sleep(millis);
        network.heal();
        return what + " for " + millis + " ms";
    }
}
