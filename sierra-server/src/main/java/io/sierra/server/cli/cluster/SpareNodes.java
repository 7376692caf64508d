package io.sierra.server.cli.cluster;

import io.sierra.client.resp.RespValue;
import io.sierra.cluster.ClusterStatus;
import io.sierra.cluster.ClusterStatus.Member;
import io.sierra.server.cli.transfer.RemoteServer;
import io.sierra.server.cli.transfer.ServerInfo;
import io.sierra.server.info.ClusterHealth;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Nodes that a resize has left without partitions. Their files still have events, and nothing is
 * erased from them once the nodes are stopped.
 *
 * @param left what may be in the files of those that have not carried out all erasures
 */
record SpareNodes(List<Integer> nodes, SortedMap<Integer, String> left) {
    /** Longer than a server waits for nodes that do not answer. */
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    /** Asks a server about the spare nodes in its status, if there are any. */
    static SpareNodes of(ClusterStatus status, RemoteServer server) {
        List<Integer> nodes =
                new ClusterHealth(status).unused().stream().map(Member::index).toList();
        SortedMap<Integer, String> left = new TreeMap<>();
        try {
            if (!nodes.isEmpty()) {
                read(ServerInfo.list(server, PATIENCE, "EERASED"), left);
            }
        } catch (IOException e) {
            String reason = String.valueOf(e.getMessage());
            if (!reason.startsWith("ERR unknown command")) { // that release erases nothing
                nodes.forEach(node -> left.put(node, unknown(reason)));
            }
        }
        left.keySet().retainAll(nodes);
        return new SpareNodes(nodes, left);
    }

    private static void read(List<RespValue> reply, SortedMap<Integer, String> left)
            throws IOException {
        for (RespValue element : reply) {
            RespValue.Dictionary fields = element.asDictionary();
            int node = (int) fields.number("node");
            String reason = fields.get("waits_for").toString();
            if (!(fields.get("waiting") instanceof RespValue.Int(long waiting))) {
                left.put(node, unknown(reason));
            } else if (waiting > 0) {
                left.put(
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
        String done =
                nodes.stream()
                        .filter(node -> !left.containsKey(node))
                        .map(String::valueOf)
                        .collect(Collectors.joining(", "));
        if (!done.isEmpty()) {
            out.printf("node %s: no longer needed, and can be stopped%n", done);
            out.println(
                    "  then delete the data directory: later erasures do not apply to the old"
                            + " replicas in it");
        }
        left.forEach((node, what) ->
                out.printf(
                        "node %d: no longer needed, but %s: leave it running, or stop it and delete"
                                + " its data%n",
                        node, what));
    }
}
