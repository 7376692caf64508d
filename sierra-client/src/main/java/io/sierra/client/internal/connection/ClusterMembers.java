package io.sierra.client.internal.connection;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.Socket;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether the node behind a new connection belongs to the client's cluster. Thread-safe.
 *
 * <p>The first cluster that answers at a listed address is the client's cluster. Another cluster
 * replaces it, as after a restore, only by answering at a listed address once no other listed
 * address leads to the old cluster.
 */
public final class ClusterMembers {
    private static final System.Logger LOG = System.getLogger("io.sierra.client");

    /** Stands for the cluster id of a server that is not part of a cluster. */
    static final String STANDALONE = "(none)";

    private final List<NodeAddress> listed;
    private final Predicate<NodeAddress> isReachable;

    /** The last cluster id and node index that each listed address has reported. */
    private final Map<NodeAddress, String> clusters = new HashMap<>();

    private final Map<NodeAddress, Integer> indexes = new HashMap<>();

    /** The ids of the rejected and replaced clusters, by the listed address that reported them. */
    private final Map<NodeAddress, String> foreign = new HashMap<>();

    private final List<Socket> admitted = new ArrayList<>();

    /** The id of the client's cluster; null while no listed address has reported one. */
    private @Nullable String id;

    private boolean isLoadBalanced;

    ClusterMembers(List<NodeAddress> listed, Predicate<NodeAddress> isReachable) {
        this.listed = List.copyOf(listed);
        this.isReachable = isReachable;
    }

    boolean isListed(NodeAddress address) {
        return listed.contains(address);
    }

    /** Returns true if several nodes have answered at one listed address. */
    synchronized boolean isLoadBalanced() {
        return isLoadBalanced;
    }

    /**
     * Throws unless the client may use a connection. The socket of an admitted connection is closed
     * when another cluster replaces the client's cluster.
     *
     * @param cluster the node's cluster id; empty if the node is fenced or has not joined a
     *     cluster, and null if its release does not report the id
     */
    synchronized void admit(NodeAddress address, int index, @Nullable String cluster, Socket socket)
            throws IOException {
        if (isListed(address)) {
            admitListed(address, cluster);
            Integer before = index < 0 ? null : indexes.put(address, index);
            isLoadBalanced |= before != null && before != index;
        } else if (cluster != null && (id == null ? cluster.isEmpty() : !id.equals(cluster))) {
            throw rejection(cluster);
        }
        admitted.removeIf(Socket::isClosed);
        admitted.add(socket);
    }

    private void admitListed(NodeAddress address, @Nullable String cluster) throws IOException {
        if (cluster == null) {
            clusters.remove(address);
            id = clusters.containsValue(id) ? id : null;
            return;
        }
        String before = cluster.isEmpty() ? null : clusters.put(address, cluster);
        if (id == null || id.equals(cluster)) {
            id = cluster.isEmpty() ? null : cluster;
            return;
        }
        boolean isOwnClusterUp = listed.stream().anyMatch(other -> leadsToCluster(other, address));
        if (id.equals(before)) {
            foreign.values().removeIf(cluster::equals); // it has taken over one of our addresses
        } else if (isOwnClusterUp && before == null && !cluster.isEmpty()) {
            foreign.put(address, cluster);
            LOG.log(Level.WARNING, "not using {0}: {1}", address, rejection(cluster).getMessage());
        }
        if (isOwnClusterUp || foreign.containsValue(cluster)) {
            throw rejection(cluster);
        }
        if (!cluster.isEmpty()) {
            LOG.log(
                    Level.WARNING,
                    "the cluster at {0} changed from {1} to {2}",
                    address,
                    id,
                    cluster);
            foreign.put(address, id); // a surviving node of the old cluster may start again
            id = cluster;
            for (Socket socket : admitted) {
                socket.close();
            }
        }
    }

    private boolean leadsToCluster(NodeAddress address, NodeAddress except) {
        return !address.equals(except)
                && clusters.getOrDefault(address, "").equals(id)
                && isReachable.test(address);
    }

    private IOException rejection(String cluster) {
        return new IOException(
                cluster.isEmpty()
                        ? "the node is fenced, or has not joined the cluster yet"
                        : ("the node belongs to cluster %s, but this client uses cluster %s: list"
                               + " only the nodes of one cluster, and restart the application")
                                .formatted(cluster, id));
    }
}
