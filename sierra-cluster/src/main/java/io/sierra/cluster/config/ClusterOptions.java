package io.sierra.cluster.config;

import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Cluster settings of a node. A standalone node has none.
 *
 * @param nodeIndex index of this node, 0 to {@code nodeCount - 1}
 * @param nodeCount at least 2
 * @param replicationFactor replicas per partition; 0 for the default
 * @param address where this node listens for other nodes
 * @param peers node addresses as {@code host:port}, optionally including this node's; host names
 *     are resolved repeatedly. Empty with multicast discovery
 * @param multicast whether to discover nodes on the local network. Incompatible with {@code keys},
 *     because any machine on that network could impersonate a node
 * @param keys file with the shared cluster key; null if the nodes trust the network
 * @param moveBytesPerSecond rate limit for copying partitions to new replicas; 0 for the default
 *     rates, which restore missing replicas faster than they rebalance
 * @param clientAddress address for clients, for display
 * @param tlsAddress TLS address for clients; empty without TLS
 * @param version server version, for display
 * @param patience how long an append waits for a leader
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
     * Offset from a node's cluster port to its failure-detection port, used only without TLS. Ports
     * of nodes on one machine are usually 1, 10, 100 or 1000 apart, so fewer than 97 never collide.
     */
    public static final int SECOND_PORT_OFFSET = 97;

    private static final int DEFAULT_REPLICATION_FACTOR = 3;

    public ClusterOptions {
        peers = List.copyOf(peers);
        if (multicast && keys != null) {
            throw new IllegalArgumentException(
                    "multicast discovery bypasses the cluster keys: list the peers instead");
        }
    }

    public int effectiveReplicationFactor(int nodes) {
        return Math.min(
                nodes, replicationFactor == 0 ? DEFAULT_REPLICATION_FACTOR : replicationFactor);
    }
}
