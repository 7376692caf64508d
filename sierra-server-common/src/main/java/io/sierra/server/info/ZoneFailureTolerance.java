package io.sierra.server.info;

import io.sierra.cluster.membership.Topology.Step;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.ClusterStatus.Partition;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Decides whether every partition keeps its quorum when any one availability zone fails. */
public final class ZoneFailureTolerance {
    /** The INFO field with the verdict. */
    public static final String FIELD = "cluster_survives_zone_loss";

    /** The fewest zones, and the fewest replicas, of which a majority outlasts one failure. */
    private static final int MINIMUM = 3;

    private ZoneFailureTolerance() {}

    /** Returns {@code yes}, or {@code no} and a reason, for the current voters and live nodes. */
    public static String describe(
            ClusterStatus status, Map<Integer, String> zones, Set<Integer> up) {
        int wanted = ClusterNodes.get(status, status.nodeIndex()).wantedNodes();
        SortedMap<Integer, String> relevant = new TreeMap<>();
        Stream.concat(
                        ClusterNodes.currentNodes(status).stream(),
                        ClusterNodes.nodesAfterResize(status, wanted).stream().filter(up::contains))
                .forEach(node -> relevant.put(node, zones.getOrDefault(node, "")));
        String planned = describe(new Step(status.replicationFactor(), relevant));
        if (!planned.equals("yes")) {
            return planned;
        }
        for (String zone : new TreeSet<>(relevant.values())) {
            for (Partition partition : status.partitions()) {
                List<Integer> voters = partition.voters();
                long left =
                        voters.stream()
                                .filter(node -> up.contains(node) && !zone.equals(zones.get(node)))
                                .count();
                if (2 * left <= voters.size()) {
                    String cause =
                            voters.stream()
                                    .filter(node -> !up.contains(node))
                                    .findFirst()
                                    .map(node -> "while node " + node + " is down")
                                    .orElse("until its replicas have moved");
                    return "no, partition %d needs zone %s for a quorum %s"
                            .formatted(partition.id(), zone, cause);
                }
            }
        }
        return "yes";
    }

    /** Returns the verdict for a cluster whose nodes are all up and whose moves are complete. */
    public static String describe(Step step) {
        List<Integer> without =
                step.zones().entrySet().stream()
                        .filter(node -> node.getValue().isEmpty())
                        .map(Map.Entry::getKey)
                        .toList();
        if (without.size() == step.zones().size()) {
            return "no, node.zone is not set";
        }
        if (!without.isEmpty()) {
            return "no, node %d has not reported a node.zone, and placement by zone waits for that node"
                    .formatted(without.getFirst());
        }
        if (Set.copyOf(step.zones().values()).size() < MINIMUM) {
            return "no, the nodes are in fewer than 3 zones";
        }
        if (step.replicationFactor() < MINIMUM) {
            return "no, replication.factor is less than 3";
        }
        return 2 * step.maxReplicasPerZone() < step.replicationFactor()
                ? "yes"
                : "no, one zone must hold %d of the %d replicas of a partition"
                        .formatted(step.maxReplicasPerZone(), step.replicationFactor());
    }
}
