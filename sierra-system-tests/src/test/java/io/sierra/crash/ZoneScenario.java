package io.sierra.crash;

import java.io.IOException;
import java.util.List;
import java.util.Map;

/** Six nodes under load lose each of three zones in turn, remove a dead node, and shrink. */
final class ZoneScenario {
    private static final int NODES = 6;
    private static final int ZONES = 3;
    private static final int REPLICAS = 3;

    private ZoneScenario() {}

    static void run(ScenarioContext run) throws IOException, InterruptedException {
        List<NodeLocation> places = NodeLocation.allocate(run.newDirectory("cluster"), run, NODES);
        try (ClusterUnderTest cluster =
                new ClusterUnderTest(run, StoreUnderTest.StoreLayout.SMALL, places)) {
            List<ClusterNode> nodes = cluster.nodes();
            for (ClusterNode node : nodes) {
                node.use(
                        run.home(),
                        Map.of(
                                "SIERRA_NODE_ZONE",
                                "zone-" + (node.index() % ZONES),
                                "SIERRA_REPLICATION_FACTOR",
                                "" + REPLICAS));
            }
            cluster.start();
            cluster.awaitMembers();
            cluster.startLoad(/* slowness= */ 10);
            for (int zone = 0; zone < ZONES; zone++) {
                ClusterNode first = nodes.get(zone);
                ClusterNode second = nodes.get(zone + ZONES);
                long gap =
                        cluster.longestGapMillis(() -> {
                            first.kill();
                            second.kill();
                        });
                run.log("lost zone %d, longest gap %d ms", zone, gap);
                cluster.start();
                cluster.awaitMembers();
                cluster.awaitCaughtUp();
            }
            ClusterNode dead = nodes.get(run.random().nextInt(NODES - 1));
            var _ = cluster.longestGapMillis(dead::kill);
            change(cluster, dead, "remove", dead.index());
            run.log("removed the dead %s", dead);
            change(cluster, nodes.getLast(), "resize", nodes.size() - 1);
            run.log("shrank to %s", nodes);
            cluster.stopLoad();
            cluster.check(/* thoroughly= */ true);
            cluster.stopAndVerify();
            cluster.report();
        }
    }

    /** Takes a node out of the cluster, and requires that all partitions continue without it. */
    private static void change(
            ClusterUnderTest cluster, ClusterNode leaving, String command, int argument)
            throws IOException, InterruptedException {
        try {
            cluster.nodes().remove(leaving);
            ClusterNode seed = cluster.nodes().getFirst();
            seed.tool(
                    "cluster",
                    command,
                    "" + argument,
                    "--address",
                    NodeLocation.text(seed.address()));
            cluster.awaitMembers();
            var _ = cluster.longestGapMillis(leaving::close);
        } finally {
            leaving.close();
        }
    }
}
