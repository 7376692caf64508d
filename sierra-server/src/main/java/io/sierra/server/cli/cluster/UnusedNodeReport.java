package io.sierra.server.cli.cluster;

import io.sierra.client.resp.RespValue;
import io.sierra.cluster.ClusterStatus;
import io.sierra.cluster.ClusterStatus.Member;
import io.sierra.protocol.internal.ErrorKinds;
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
 * The nodes that a resize has left without partitions, with a warning for each node that may have
 * pending erasures. Their files still hold events, which cannot be erased once they are stopped.
 */
record UnusedNodeReport(List<Integer> nodes, SortedMap<Integer, String> warnings) {
    /** Longer than the server's own timeout for unresponsive nodes. */
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** Finds the unused nodes in {@code status} and asks the server for their pending erasures. */
    static UnusedNodeReport of(ClusterStatus status, RemoteServer server) {
        List<Integer> nodes =
                new ClusterHealth(status).unused().stream().map(Member::index).toList();
        SortedMap<Integer, String> warnings = new TreeMap<>();
        try {
            if (!nodes.isEmpty()) {
                read(ServerInfo.list(server, TIMEOUT, "EERASED"), warnings);
            }
        } catch (IOException e) {
            String reason = String.valueOf(e.getMessage());
            if (!ErrorKinds.isUnknownCommand(reason)) { // old releases cannot erase
                nodes.forEach(node -> warnings.put(node, unknown(reason)));
            }
        }
        warnings.keySet().retainAll(nodes);
        return new UnusedNodeReport(nodes, warnings);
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
        String done =
                nodes.stream()
                        .filter(node -> !warnings.containsKey(node))
                        .map(String::valueOf)
                        .collect(Collectors.joining(", "));
        if (!done.isEmpty()) {
            out.printf("node %s: no longer needed, and can be stopped%n", done);
            out.println(
                    "  then delete the data directory: later erasures do not apply to the old"
                            + " replicas in it");
        }
        warnings.forEach((node, warning) ->
                out.printf(
                        "node %d: no longer needed, but %s: leave it running, or stop it and delete"
                                + " its data%n",
                        node, warning));
    }
}
