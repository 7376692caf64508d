package io.sierra.client.internal.connection;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.Socket;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether the node behind a new connection belongs to the client's cluster. Thread-safe.
 *
 * <p>The first cluster that answers at a listed address is the client's cluster. Another cluster
 * replaces it, as after a restore, only by answering at a listed address of the old cluster, once
 * no other listed address, and no open connection to that address, leads to the old cluster.
 */
public final class ClusterMembers {
    private static final System.Logger LOG = System.getLogger("io.sierra.client");

    /** Stands for the cluster id of a server that is not part of a cluster. */
    static final String STANDALONE = "(none)";

    private final List<NodeAddress> listed;
    private final Predicate<NodeAddress> isReachable;

    /** The last cluster id that each listed address has reported. */
    private final Map<NodeAddress, String> clusters = new HashMap<>();

    /** The ids of the rejected and replaced clusters, by the listed address that reported them. */
    private final Map<NodeAddress, String> foreign = new HashMap<>();

    /** The listed addresses at which the client's cluster has answered. */
    private final Set<NodeAddress> ownAddresses = new HashSet<>();

    /**
     * The clusters that have answered at an address between two answers of the client's cluster.
     */
    private final Set<String> sharingAnAddress = new HashSet<>();

    private final List<Admitted> admitted = new ArrayList<>();

    private record Admitted(
            NodeAddress address, int index, @Nullable String cluster, Socket socket) {}

    /** The id of the client's cluster; null while no listed address has reported one. */
    private @Nullable String id;

    ClusterMembers(List<NodeAddress> listed, Predicate<NodeAddress> isReachable) {
        this.listed = List.copyOf(listed);
        this.isReachable = isReachable;
    }

    boolean isListed(NodeAddress address) {
        return listed.contains(address);
    }

    /** Returns true if a connection to this node of the client's cluster is open. */
    synchronized boolean isConnectedTo(int index) {
        return isAnyOpen(open -> open.index == index && !"".equals(open.cluster));
    }

    /**
     * Throws unless the client may use a connection. The socket of an admitted connection is closed
     * when another cluster replaces the client's cluster. If the node had no cluster id, the socket
     * is closed when a listed address reports one, because the node may have joined any cluster.
     *
     * @param cluster the node's cluster id; empty if the node is fenced or has not joined a
     *     cluster, and null if its release does not report the id
     */
    synchronized void admit(NodeAddress address, int index, @Nullable String cluster, Socket socket)
            throws IOException {
        if (isListed(address)) {
            admitListed(address, cluster);
        } else if (cluster != null && (id == null ? cluster.isEmpty() : !id.equals(cluster))) {
            throw rejection(cluster);
        }
        admitted.removeIf(open -> open.socket.isClosed());
        admitted.add(new Admitted(address, index, cluster, socket));
    }

    private void admitListed(NodeAddress address, @Nullable String cluster) throws IOException {
        if (cluster == null) {
            clusters.remove(address);
            id = clusters.containsValue(id) ? id : null;
            return;
        }
        String before = null;
        if (!cluster.isEmpty()) {
            before = clusters.put(address, cluster);
            close(open -> "".equals(open.cluster));
        }
        if (id == null || id.equals(cluster)) {
            if (!cluster.isEmpty()
                    && !ownAddresses.add(address)
                    && before != null
                    && !cluster.equals(before)) {
                sharingAnAddress.add(before);
            }
            id = cluster.isEmpty() ? null : cluster;
            return;
        }
        boolean isOwnClusterUp = listed.stream().anyMatch(other -> leadsToCluster(other, address));
        if (id.equals(before)) {
            foreign.values().removeIf(cluster::equals); // it has taken over one of our addresses
        } else if ((isOwnClusterUp || !mayBeSuccessor(cluster))
                && before == null
                && !cluster.isEmpty()) {
            foreign.put(address, cluster);
            LOG.log(Level.WARNING, "not using {0}: {1}", address, rejection(cluster).getMessage());
        }
        if (isOwnClusterUp
                || foreign.containsValue(cluster)
                || sharingAnAddress.contains(cluster)) {
            throw rejection(cluster);
        }
        if (!cluster.isEmpty()) {
            String own = id;
            if (isAnyOpen(open -> open.address.equals(address) && own.equals(open.cluster))) {
                throw rejection(cluster); // a load balancer leads to both clusters
            }
            LOG.log(
                    Level.WARNING,
                    "the cluster at {0} changed from {1} to {2}",
                    address,
                    id,
                    cluster);
            foreign.put(address, id); // a surviving node of the old cluster may start again
            id = cluster;
            ownAddresses.clear();
            ownAddresses.add(address);
            close(open -> true);
        }
    }

    /** An outage alone does not show that another cluster has replaced the client's cluster. */
    private boolean mayBeSuccessor(String cluster) {
        return STANDALONE.equals(id)
                || ownAddresses.stream().map(clusters::get).anyMatch(cluster::equals);
    }

    private boolean isAnyOpen(Predicate<Admitted> filter) {
        return admitted.stream().anyMatch(open -> !open.socket.isClosed() && filter.test(open));
    }

    private void close(Predicate<Admitted> filter) throws IOException {
        for (Admitted open : admitted) {
            if (filter.test(open)) {
                open.socket.close();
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
