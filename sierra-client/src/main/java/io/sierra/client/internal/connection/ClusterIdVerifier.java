package io.sierra.client.internal.connection;

import io.sierra.client.internal.connection.ReportedClusterIdentity.Cluster;
import io.sierra.client.internal.connection.ReportedClusterIdentity.Known;
import io.sierra.client.internal.connection.ReportedClusterIdentity.Standalone;
import io.sierra.client.internal.connection.ReportedClusterIdentity.Unjoined;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.Socket;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Checks that the node behind a new connection belongs to the client's cluster, so that the client
 * never mixes data from two clusters. Thread-safe.
 *
 * <p>Unless the application names a cluster, the first cluster that answers at a listed address is
 * the client's cluster. Another cluster replaces it, as after a restore, only by answering at a
 * listed address of the old cluster, once no other listed address, and no open connection to that
 * address, leads to the old cluster.
 */
public final class ClusterIdVerifier {
    private static final System.Logger LOG = System.getLogger("io.sierra.client");

    private enum Verdict {
        ACCEPT,
        REJECT,
        /** Rejects the cluster even after the client's cluster has stopped. */
        BAN,
        /** Replaces the client's cluster. */
        SWITCH
    }

    private final List<NodeAddress> listed;
    private final Predicate<NodeAddress> isReachable;

    /** The last cluster id that each listed address has reported. */
    private final Map<NodeAddress, Known> clusters = new HashMap<>();

    /** The ids of the rejected and replaced clusters, by the listed address that reported them. */
    private final Map<NodeAddress, Known> foreign = new HashMap<>();

    /** The listed addresses at which the client's cluster has answered. */
    private final Set<NodeAddress> ownAddresses = new HashSet<>();

    /**
     * The clusters that have answered at an address between two answers of the client's cluster.
     */
    private final Set<Known> sharingAnAddress = new HashSet<>();

    private final List<Admitted> admitted = new ArrayList<>();

    private record Admitted(NodeAddress address, ReportedClusterIdentity cluster, Socket socket) {}

    /** The client's cluster; null while no listed address has reported one. */
    private @Nullable Known own;

    private final boolean isPinned;

    ClusterIdVerifier(
            List<NodeAddress> listed,
            Predicate<NodeAddress> isReachable,
            @Nullable String clusterId) {
        this.own = clusterId == null ? null : new Cluster(clusterId);
        this.isPinned = clusterId != null;
        this.listed = List.copyOf(listed);
        this.isReachable = isReachable;
    }

    boolean isListed(NodeAddress address) {
        return listed.contains(address);
    }

    /**
     * Throws unless the client may use a connection. The socket of an admitted connection is closed
     * when another cluster replaces the client's cluster. If the node had no cluster id, the socket
     * is closed when a listed address reports one, because the node may have joined any cluster.
     */
    synchronized void admit(NodeAddress address, ReportedClusterIdentity cluster, Socket socket)
            throws IOException {
        Verdict verdict = decide(address, cluster);
        if (isListed(address) && !isPinned) {
            remember(address, cluster, verdict);
        }
        if (verdict == Verdict.REJECT || verdict == Verdict.BAN) {
            throw new IOException(rejection(cluster));
        }
        admitted.removeIf(open -> open.socket.isClosed());
        admitted.add(new Admitted(address, cluster, socket));
    }

    /** Judges a node, and changes nothing. */
    private Verdict decide(NodeAddress address, ReportedClusterIdentity cluster) {
        if (cluster.equals(own)) {
            return Verdict.ACCEPT;
        }
        if (isPinned) {
            return Verdict.REJECT;
        }
        if (own == null && (isListed(address) || cluster instanceof Known)) {
            return Verdict.ACCEPT;
        }
        if (!isListed(address)) {
            return Verdict.REJECT;
        }
        boolean isOwnUp = listed.stream().anyMatch(other -> leadsToCluster(other, address));
        if (!(cluster instanceof Known other)) {
            return isOwnUp ? Verdict.REJECT : Verdict.ACCEPT;
        }
        Known before = clusters.get(address);
        if (before == null && (isOwnUp || !mayBeSuccessor(address, other))) {
            return Verdict.BAN;
        }
        boolean isBanned = foreign.containsValue(other) && !Objects.equals(own, before);
        boolean sharesLoadBalancer =
                sharingAnAddress.contains(other)
                        || isAnyOpen(
                                open -> open.address.equals(address) && open.cluster.equals(own));
        return isOwnUp || isBanned || sharesLoadBalancer ? Verdict.REJECT : Verdict.SWITCH;
    }

    /** Records the answer of a listed address. */
    private void remember(NodeAddress address, ReportedClusterIdentity cluster, Verdict verdict)
            throws IOException {
        if (!(cluster instanceof Known known)) {
            return;
        }
        Known before = clusters.put(address, known);
        close(open -> open.cluster instanceof Unjoined);
        if (verdict == Verdict.ACCEPT) {
            if (!ownAddresses.add(address) && before != null && !known.equals(before)) {
                sharingAnAddress.add(before);
            }
            own = known;
            return;
        }
        if (Objects.equals(own, before)) {
            foreign.values().removeIf(known::equals); // it has taken over one of our addresses
        }
        if (verdict == Verdict.BAN) {
            foreign.put(address, known);
            LOG.log(Level.WARNING, "not using {0}: {1}", address, rejection(known));
        } else if (verdict == Verdict.SWITCH) {
            LOG.log(
                    Level.WARNING,
                    "the cluster at {0} changed from {1} to {2}",
                    address,
                    own,
                    known);
            // A surviving node of the old cluster may start again.
            foreign.put(address, Objects.requireNonNull(own));
            own = known;
            ownAddresses.clear();
            ownAddresses.add(address);
            close(open -> true);
        }
    }

    /** An outage alone does not show that another cluster has replaced the client's cluster. */
    private boolean mayBeSuccessor(NodeAddress address, Known cluster) {
        return own instanceof Standalone
                || ownAddresses.contains(address)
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
                && Objects.equals(clusters.get(address), own)
                && isReachable.test(address);
    }

    private String rejection(ReportedClusterIdentity cluster) {
        if (cluster instanceof Unjoined) {
            return "the node is fenced, or has not joined the cluster yet";
        }
        return "the node belongs to cluster %s, but this client uses cluster %s: %s, and restart the application"
                .formatted(
                        cluster,
                        own,
                        isPinned
                                ? "correct clusterId or the addresses"
                                : "list only the nodes of one cluster");
    }
}
