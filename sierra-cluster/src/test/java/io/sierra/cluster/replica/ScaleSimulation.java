package io.sierra.cluster.replica;

import static io.sierra.cluster.replica.ScaleCluster.SECOND;

import java.io.IOException;

/** {@code dev/simulate --scale}: reports the traffic of large clusters with 1,024 partitions. */
final class ScaleSimulation {
    private static final int PARTITIONS = 1_024;
    private static final int APPENDS_PER_NODE_AND_SECOND = 500;
    private static final int LOAD_SECONDS = 2;
    private static final int IDLE_SECONDS = 10;
    private static final double MAX_GROWTH = 1.5;

    private ScaleSimulation() {}

    public static void main(String[] args) throws IOException {
        double smallest = run(10);
        if (Math.max(run(30), run(100)) > MAX_GROWTH * smallest) {
            throw new AssertionError("the messages for each append grow with the cluster");
        }
    }

    /** Returns the messages for each append, including the background traffic. */
    private static double run(int nodes) throws IOException {
        try (ScaleCluster cluster = new ScaleCluster(nodes, PARTITIONS)) {
            double serving = cluster.awaitAppends();
            double balanced = serving + cluster.awaitBalance();
            var _ = cluster.pass(IDLE_SECONDS * SECOND);
            ScaleCluster.Traffic idle = cluster.pass(IDLE_SECONDS * SECOND);
            var _ =
                    cluster.load(
                            APPENDS_PER_NODE_AND_SECOND,
                            /* seconds= */ 1); // uses up the burst of metadata
            ScaleCluster.Traffic load = cluster.load(APPENDS_PER_NODE_AND_SECOND, LOAD_SECONDS);
            var _ = cluster.pass(SECOND);
            cluster.loseZone();
            double failover = cluster.awaitAppends();
            double perAppend = (double) load.messages / load.acknowledged;
            System.out.printf(
                    """
                    %d nodes: serving after %.1f s, balanced after %.1f s, serving %.1f s after the loss of a zone
                      idle: %d messages and %d bytes for each node and second
                      load: %d messages for each node and second; %.1f messages and %d bytes for each append
                    """,
                    nodes,
                    serving / SECOND,
                    balanced / SECOND,
                    failover / SECOND,
                    idle.messages / nodes / IDLE_SECONDS,
                    idle.bytes / nodes / IDLE_SECONDS,
                    load.messages / nodes / LOAD_SECONDS,
                    perAppend,
                    load.bytes / load.acknowledged);
            return perAppend;
        }
    }
}
