package io.sierra.tools.cluster;

import io.sierra.client.resp.RespValue;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.ClusterStatus.Member;
import io.sierra.server.info.ClusterHealth;
import io.sierra.server.info.ClusterNodes;
import io.sierra.server.info.QuorumReport;
import io.sierra.tools.remote.RemoteServer;
import io.sierra.tools.remote.ServerQuery;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The part of {@code cluster status} that lists running nodes that no longer have partitions. It
 * warns if such a node may have unfinished erasures, because its files still hold events, which
 * cannot be erased once it is stopped.
 *
 * @param obstacle why the data of these nodes may still be needed; empty if it is not needed
 * @param nodeCountWithAll the smallest cluster size that includes these nodes
 */
record UnusedNodeReport(
        List<Integer> nodes,
        String obstacle,
        int nodeCountWithAll,
        SortedMap<Integer, String> warnings) {
    /** Longer than the server's own timeout for unresponsive nodes. */
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** Finds the unused nodes in the first view, and asks the server for their pending erasures. */
    static UnusedNodeReport of(List<QuorumReport> views, RemoteServer server) {
        ClusterStatus status = views.getFirst().status();
        List<Integer> nodes = ClusterNodes.isFenced(status) ? List.of() : unusedIn(status);
        String obstacle =
                views.stream()
                        .map(view -> obstacleIn(view, nodes))
                        .filter(found -> !found.isEmpty())
                        .findFirst()
                        .orElse("");
        int nodeCount = status.nodeCount();
        while (!ClusterNodes.nodesAfterResize(status, nodeCount).containsAll(nodes)) {
            nodeCount++;
        }
        SortedMap<Integer, String> warnings = new TreeMap<>();
        try {
            if (!nodes.isEmpty() && obstacle.isEmpty()) {
                read(ServerQuery.list(server, TIMEOUT, "EERASED"), warnings);
            }
        } catch (IOException e) {
            String reason = String.valueOf(e.getMessage());
            nodes.forEach(node -> warnings.put(node, unknown(reason)));
        }
        warnings.keySet().retainAll(nodes);
        return new UnusedNodeReport(nodes, obstacle, nodeCount, warnings);
    }

    private static List<Integer> unusedIn(ClusterStatus status) {
        return new ClusterHealth(status)
                .nodesWithoutPartitions().stream().map(Member::index).toList();
    }

    /** A recovery can use the old replicas, so they are needed while the cluster is degraded. */
    private static String obstacleIn(QuorumReport view, List<Integer> nodes) {
        ClusterStatus status = view.status();
        ClusterHealth health = new ClusterHealth(status);
        List<Integer> absent = new ArrayList<>(ClusterNodes.currentNodes(status));
        absent.removeAll(health.liveNodes());
        if (!absent.isEmpty()) {
            return "node %s is down or cannot join".formatted(StatusReport.indexes(absent));
        }
        if (!health.isServing() || !view.partitionsWithoutQuorum().isEmpty()) {
            return "a partition has no leader or no quorum";
        }
        if (!status.conflicts().isEmpty()) {
            return "node %d has conflicting events".formatted(status.nodeIndex());
        }
        return health.partitionsToReassign().isEmpty() && unusedIn(status).containsAll(nodes)
                ? ""
                : "node %d reports unfinished partition moves".formatted(status.nodeIndex());
    }

    private static void read(List<RespValue> reply, SortedMap<Integer, String> warnings)
            throws IOException {
        for (RespValue element : reply) {
            RespValue.Dictionary fields = element.asDictionary();
            int node = (int) fields.number("node");
            String reason = fields.get("waits_for").toString();
            if (!(fields.get("waiting") instanceof RespValue.Int(long waiting))) {
                warnings.put(node, unknown(reason));
            } else if (waiting > 0) {
                warnings.put(
                        node,
                        "its files still contain erased data (pending tombstones: %d%s)"
                                .formatted(waiting, reason.isEmpty() ? "" : "; " + reason));
            }
        }
    }

    private static String unknown(String reason) {
        return "its files may still contain erased data (%s)".formatted(reason);
    }

    void print(PrintWriter out) {
        if (nodes.isEmpty()) {
            return;
        }
        if (!obstacle.isEmpty()) {
            out.printf(
                    "node %s: has no partitions, but keep its data while %s%n",
                    StatusReport.indexes(nodes), obstacle);
            return;
        }
        List<Integer> done = nodes.stream().filter(node -> !warnings.containsKey(node)).toList();
        if (!done.isEmpty()) {
            out.printf(
                    "node %s: no longer needed, and can be stopped%n", StatusReport.indexes(done));
            out.println(
                    "  then delete the data directory: later erasures do not apply to the old"
                            + " replicas in it");
        }
        warnings.forEach((node, warning) ->
                out.printf(
                        "node %d: no longer needed, but %s: leave it running, or stop it and delete"
                                + " its data%n",
                        node, warning));
        out.printf(
                "  to add node %s to the cluster instead, run `sierradb cluster resize %d`%n",
                StatusReport.indexes(nodes), nodeCountWithAll);
    }
}
