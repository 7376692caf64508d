package io.sierra.cluster;

import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Nodes of a cluster, and how they reach each other.
 *
 * @param nodeIndex of this one, 0 to {@code nodeCount - 1}
 * @param nodeCount at least 2; a node that is alone has no such options
 * @param replicationFactor copies of each partition; 0 for the usual number
 * @param address where this node listens for the others
 * @param peers addresses of the nodes as {@code host:port}, with or without this one; names are
 *     resolved again and again. Empty if multicast finds them
 * @param multicast whether nodes are looked for on the local network. Not with keys: any machine in
 *     that network could pass for a node
 * @param keys file with the key that all nodes have; null if they trust the network
 * @param moveBytesPerSecond limit for copies to nodes that do not have a partition yet
 * @param clientAddress where clients connect to this node, to be shown
 * @param tlsAddress where they do by TLS; empty if they cannot
 * @param version of this program, to be shown
 * @param patience longest wait of an append for a leader
 */
public record ClusterOptions(
        int nodeIndex,
        int nodeCount,
        int replicationFactor,
        InetSocketAddress address,
        List<String> peers,
        boolean multicast,
        @Nullable Path keys,
        long moveBytesPerSecond,
        String clientAddress,
        String tlsAddress,
        String version,
        Duration patience) {
    /**
     * Distance from the port where a node without keys listens to the one where it shows that it is
     * alive. Nodes of one machine tend to have ports that are 1, 10, 100 or 1000 apart; this is
     * none of their sums below 97 nodes.
     */
    public static final int SECOND_PORT_OFFSET = 97;

    private static final int USUAL_COPIES = 3;

    public ClusterOptions {
        peers = List.copyOf(peers);
        if (multicast && keys != null) {
            throw new IllegalArgumentException(
                    "multicast discovery bypasses the cluster keys: list the peers instead");
        }
    }

    /** Options of a node without TLS for clients. */
    public ClusterOptions(
            int nodeIndex,
            int nodeCount,
            int replicationFactor,
            InetSocketAddress address,
            List<String> peers,
            boolean multicast,
            @Nullable Path keys,
            long moveBytesPerSecond,
            String clientAddress,
            String version,
            Duration patience) {
        this(
                nodeIndex,
                nodeCount,
                replicationFactor,
                address,
                peers,
                multicast,
                keys,
                moveBytesPerSecond,
                clientAddress,
                /* tlsAddress= */ "",
                version,
                patience);
    }

    /** Number of copies of each partition in a cluster of so many nodes. */
    public int copiesOn(int nodes) {
        return Math.min(nodes, replicationFactor == 0 ? USUAL_COPIES : replicationFactor);
    }

    /**
     * @deprecated Use a constructor with {@code moveBytesPerSecond}. This one sets it to 16 MB.
     */
    @Deprecated
    public ClusterOptions(
            int nodeIndex,
            int nodeCount,
            int replicationFactor,
            InetSocketAddress address,
            List<String> peers,
            boolean multicast,
            @Nullable Path keys,
            String clientAddress,
            String version,
            Duration patience) {
        this(
                nodeIndex,
                nodeCount,
                replicationFactor,
                address,
                peers,
                multicast,
                keys,
                /* moveBytesPerSecond= */ 16_000_000,
                clientAddress,
                version,
                patience);
    }
}
