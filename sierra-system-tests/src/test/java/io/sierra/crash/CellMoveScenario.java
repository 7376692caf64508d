package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;
import static io.sierra.crash.InvariantViolation.requireWithin;

import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.ClusterStatus.Member;
import io.sierra.cluster.status.ClusterStatus.Partition;
import io.sierra.crash.StoreUnderTest.StoreLayout;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Nine nodes in three zones move their scattered replicas into cells, under routed clients. Nodes
 * and whole zones are killed before, during and after the move.
 */
final class CellMoveScenario {
    private static final int ZONES = 3;
    private static final int CELLS = 3;
    private static final int NODES = ZONES * CELLS;

    /** The smallest cluster that growth does not divide into cells. */
    private static final int FOUNDERS = 4;

    private static final StoreLayout LAYOUT = new StoreLayout(256 << 10, 2, 18);
    private static final int MAX_PAUSE_MILLIS = 1_000;
    private static final int WAIT_TIMEOUT_SECONDS = 90;

    /** Slows the clients that are not routed, to leave CPU time for nine nodes. */
    private static final int SLOWNESS = 250;

    private final ScenarioContext run;
    private final SplittableRandom random;
    private final ClusterUnderTest cluster;
    private final List<List<ClusterNode>> zones = new ArrayList<>();

    /** The {@link System#nanoTime} at which the last outage ended; the maximum during an outage. */
    private final AtomicLong outageEnd = new AtomicLong(Long.MIN_VALUE);

    private CellMoveScenario(ScenarioContext run, ClusterUnderTest cluster) {
        this.run = run;
        this.random = run.random();
        this.cluster = cluster;
    }

    static void run(ScenarioContext run) throws IOException, InterruptedException {
        ScenarioServerLauncher.createCdsArchive(run.home());
        List<NodeLocation> places = NodeLocation.allocate(run.newDirectory("cluster"), run, NODES);
        try (ClusterUnderTest cluster = new ClusterUnderTest(run, LAYOUT, places)) {
            CellMoveScenario scenario = new CellMoveScenario(run, cluster);
            scenario.assignZones();
            scenario.startScattered();
            scenario.injectFaults();
            cluster.checkWithSampleOfIds();
            cluster.stopAndVerify();
            cluster.report();
        }
    }

    /** Puts each run of three consecutive nodes into all zones, in a random order. */
    private void assignZones() {
        List<Integer> order = new ArrayList<>();
        for (int zone = 0; zone < ZONES; zone++) {
            order.add(zone);
            zones.add(new ArrayList<>());
        }
        for (ClusterNode node : cluster.nodes()) {
            if (node.index() % ZONES == 0) {
                Collections.shuffle(order, random);
            }
            int zone = order.get(node.index() % ZONES);
            zones.get(zone).add(node);
            node.set("SIERRA_NODE_ZONE", "zone-" + zone);
            node.set("SIERRA_REPLICATION_FACTOR", Integer.toString(ZONES));
            node.use(run.home(), RollingUpgrade.QUICK_START);
        }
        run.log("zones: %s", zones);
    }

    /** Founds a small cluster and resizes it, because a new cluster of nine nodes has cells. */
    private void startScattered() throws IOException, InterruptedException {
        List<ClusterNode> founders = cluster.nodes().subList(0, FOUNDERS);
        for (ClusterNode node : founders) {
            node.set("SIERRA_NODE_COUNT", Integer.toString(FOUNDERS));
            node.launch();
            node.set("SIERRA_NODE_COUNT", Integer.toString(NODES));
        }
        for (ClusterNode node : founders) {
            node.awaitReady();
        }
        requireWithin(
                WAIT_TIMEOUT_SECONDS,
                () -> status().partitions().stream().allMatch(partition -> partition.leader() >= 0),
                () -> "the first nodes have not formed a cluster");
        cluster.start();
        requireWithin(
                WAIT_TIMEOUT_SECONDS,
                () -> status().nodes().stream().filter(Member::canParticipate).count() == NODES,
                () -> "the other nodes have not joined");
        administer("resize", Integer.toString(NODES));
        cluster.awaitMembers();
        run.log("grew to %d replica sets", replicaSets(Partition::voters).size());
    }

    private void administer(String command, String argument)
            throws IOException, InterruptedException {
        ClusterNode asked = cluster.nodes().getFirst();
        asked.tool("cluster", command, argument, "--address", NodeLocation.text(asked.address()));
    }

    private void injectFaults() throws IOException, InterruptedException {
        List<ClusterNode> listed = zones.stream().map(List::getFirst).toList();
        try (RoutedWorkload routed =
                new RoutedWorkload(
                        cluster, listed, since -> outageEnd.get() > since, random.split())) {
            cluster.startLoad(SLOWNESS);
            routed.start();
            routed.awaitRoutes();
            for (int round = 0; round < run.rounds(); round++) {
                survive(List.of(anyOf(cluster.nodes())), routed);
            }
            survive(anyOf(zones), routed);
            require(replicaSets(Partition::voters).size() > CELLS, "the cluster is not scattered");
            moveIntoCells(routed);
            survive(anyOf(zones), routed);
            routed.awaitRoutes();
            cluster.stopLoad();
            requireCells();
            routed.report(run);
        }
    }

    /** Kills nodes of one zone, requires appends to all partitions, and starts the nodes again. */
    private void survive(List<ClusterNode> victims, RoutedWorkload routed)
            throws IOException, InterruptedException {
        pause();
        kill(victims);
        routed.awaitAppends();
        restart(routed);
        cluster.awaitMembers();
        cluster.awaitCaughtUp();
        run.log("survived the loss of %s", victims);
    }

    /**
     * Kills the nodes of a zone one by one during the move. A moving partition has an extra voter,
     * so it may stall until the zone returns.
     */
    private void moveIntoCells(RoutedWorkload routed) throws IOException, InterruptedException {
        administer("rebalance", "--cells");
        requireWithin(
                WAIT_TIMEOUT_SECONDS,
                () -> replicaSets(Partition::wanted).size() == CELLS,
                () -> "the cluster has planned no cells");
        require(movingPartitions() > 0, "the move ended before the first kill");
        for (int round = 0; round < run.rounds() && movingPartitions() > 0; round++) {
            List<ClusterNode> victims = new ArrayList<>(anyOf(zones));
            Collections.shuffle(victims, random);
            for (ClusterNode victim : victims) {
                kill(List.of(victim));
                run.log("killed %s with %d partitions to move", victim, movingPartitions());
                pause();
            }
            restart(routed);
        }
        cluster.awaitMembers();
        cluster.awaitCaughtUp();
        run.log("moved into the cells %s", replicaSets(Partition::voters));
    }

    private void kill(List<ClusterNode> victims) throws IOException, InterruptedException {
        outageEnd.set(Long.MAX_VALUE);
        for (ClusterNode victim : victims) {
            victim.kill();
        }
    }

    private void restart(RoutedWorkload routed) throws IOException, InterruptedException {
        cluster.start();
        routed.awaitAppends();
        outageEnd.set(System.nanoTime());
    }

    /** Requires disjoint replica sets that cover the nodes, each with a node of every zone. */
    private void requireCells() {
        Set<Set<Integer>> cells = replicaSets(Partition::voters);
        require(cells.size() == CELLS, "the replica sets are %s", cells);
        for (ClusterNode node : cluster.nodes()) {
            require(
                    cells.stream().filter(cell -> cell.contains(node.index())).count() == 1,
                    "%s is not in exactly one of %s",
                    node,
                    cells);
        }
        for (Set<Integer> cell : cells) {
            for (List<ClusterNode> zone : zones) {
                require(
                        zone.stream().filter(node -> cell.contains(node.index())).count() == 1,
                        "the cell %s does not have exactly one of the zone %s",
                        cell,
                        zone);
            }
        }
    }

    private Set<Set<Integer>> replicaSets(Function<Partition, List<Integer>> replicas) {
        return status().partitions().stream()
                .map(replicas.andThen(Set::copyOf))
                .collect(Collectors.toSet());
    }

    private long movingPartitions() {
        return status().partitions().stream()
                .filter(p -> !Set.copyOf(p.voters()).equals(Set.copyOf(p.wanted())))
                .count();
    }

    private ClusterStatus status() {
        for (ClusterNode node : cluster.nodes()) {
            ClusterStatus status = cluster.status(node);
            if (status != null) {
                return status;
            }
        }
        throw new InvariantViolation("no node reports its status");
    }

    private <T> T anyOf(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private void pause() throws InterruptedException {
        TimeUnit.MILLISECONDS.sleep(random.nextInt(MAX_PAUSE_MILLIS));
    }
}
