package io.sierra.client.internal.connection;

import io.sierra.client.resp.ExpectedNode;
import io.sierra.client.resp.RespConnection;
import io.sierra.client.resp.RespValue;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The nodes and replicas of a cluster, as one node has reported them in {@code INFO cluster}. */
record ClusterTopologySnapshot(
        int reporter, Map<Integer, Node> nodes, Map<Integer, Partition> partitions) {
    static final ClusterTopologySnapshot NONE = new ClusterTopologySnapshot(-1, Map.of(), Map.of());
    private static final Pattern LINE =
            Pattern.compile("(?m)^cluster_(this_node|node|refusal|partition)_?(\\d*):(.*)$");

    /**
     * A node. {@code identity} distinguishes it from any other server that may answer at its
     * address.
     */
    record Node(boolean isUp, String address, ExpectedNode identity) {}

    /** A partition. {@code quorum} is empty if the reporter does not know it. */
    record Partition(int leader, List<Integer> voters, String quorum) {
        boolean isLeaderless() {
            return leader < 0 || !(quorum.isEmpty() || quorum.equals("present"));
        }
    }

    /** Asks a node. Returns {@link #NONE} if the user lacks the permission. */
    static ClusterTopologySnapshot of(RespConnection connection, String clusterId, boolean usesTls)
            throws IOException {
        if (!(connection.call("INFO", "cluster") instanceof RespValue.Text info)) {
            return NONE;
        }
        int reporter = -1;
        Map<Integer, Node> nodes = new HashMap<>();
        Map<Integer, Partition> partitions = new HashMap<>();
        for (Matcher line = LINE.matcher(info.toString()); line.find(); ) {
            String fields = line.group(3);
            switch (line.group(1)) {
                case "node" -> {
                    int index = Integer.parseInt(line.group(2));
                    long upSinceMillis = Long.parseLong(field(fields, "up_since_millis"));
                    nodes.put(
                            index,
                            new Node(
                                    field(fields, "state").equals("up"),
                                    addressIn(fields, usesTls),
                                    new ExpectedNode(clusterId, index, upSinceMillis)));
                }
                // Follows the node's line. The node is fenced, or belongs to another cluster.
                case "refusal" -> nodes.remove(Integer.valueOf(line.group(2)));
                case "partition" ->
                        partitions.put(
                                Integer.valueOf(line.group(2)),
                                new Partition(
                                        Integer.parseInt(field(fields, "leader")),
                                        Stream.of(field(fields, "voters").split("\\+", -1))
                                                .filter(voter -> !voter.isEmpty())
                                                .map(Integer::valueOf)
                                                .toList(),
                                        field(fields, "quorum")));
                default -> reporter = Integer.parseInt(fields);
            }
        }
        return new ClusterTopologySnapshot(reporter, nodes, partitions);
    }

    /** Returns a node's address; empty if the node accepts only the other kind of connection. */
    static String addressIn(String fields, boolean usesTls) {
        String tls = field(fields, "tls_address");
        if (usesTls) {
            return tls;
        }
        String preferred = field(fields, "client_address");
        return preferred.equals(tls) ? "" : preferred;
    }

    private static String field(String fields, String name) {
        return Stream.of(fields.split(",", -1))
                .filter(field -> field.startsWith(name + "="))
                .map(field -> field.substring(name.length() + 1))
                .findFirst()
                .orElse("");
    }

    boolean isUp(int index) {
        Node node = nodes.get(index);
        return node != null && node.isUp;
    }

    List<Integer> votersOf(int partition) {
        Partition known = partitions.get(partition);
        return known == null ? List.of() : known.voters;
    }
}
