package io.sierra.cluster.manager;

import io.sierra.cluster.config.ClusterOptions;
import io.sierra.cluster.membership.Handshake;
import io.sierra.cluster.membership.Membership;
import io.sierra.cluster.membership.NodeHealthReport;
import io.sierra.cluster.membership.NodeIdentity;
import io.sierra.cluster.membership.ProtocolVersionRange;
import io.sierra.cluster.membership.SoftwareRelease;
import io.sierra.cluster.membership.TopologyAgreement;
import io.sierra.cluster.replica.ReplicaManager;
import io.sierra.cluster.transport.PeerTransport;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.RestoreStateFile;
import io.sierra.storage.meta.StoreLineage;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Sends this node's {@link Handshake}, which describes its identity and settings, to the other
 * nodes whenever it changes. Records the handshakes that they send, and logs incompatible nodes.
 * Confined to the {@link ClusterThread}.
 */
final class HandshakeExchange {
    private static final Logger LOG = LoggerFactory.getLogger(HandshakeExchange.class);

    private final ClusterOptions options;
    private final Handshake.Layout layout;
    private final boolean isEmpty;
    private final RestoreMarkerPropagator marks;
    private final LineagePropagator lineages;
    private final Device device;
    private final Membership membership;
    private final TopologyAgreement topology;
    private final ReplicaManager replicas;
    private final PeerTransport transport;
    private final long startedAtMillis;

    /** By node, the last logged reason for its incompatibility. */
    private final Map<Integer, String> rejections = new HashMap<>();

    private @Nullable Handshake announced;
    private NodeHealthReport report = NodeHealthReport.NONE;
    private NodeHealthReport sentReport = NodeHealthReport.NONE;

    HandshakeExchange(
            ClusterOptions options,
            Handshake.Layout layout,
            boolean isEmpty,
            Device device,
            RestoreStateFile restoreState,
            Membership membership,
            TopologyAgreement topology,
            ReplicaManager replicas,
            PeerTransport transport,
            long startedAtMillis)
            throws IOException {
        this.startedAtMillis = startedAtMillis;
        this.options = options;
        this.layout = layout;
        this.isEmpty = isEmpty;
        this.marks = new RestoreMarkerPropagator(device, restoreState);
        this.lineages = new LineagePropagator(device, membership.identity().clusterId());
        this.device = device;
        this.membership = membership;
        this.topology = topology;
        this.replicas = replicas;
        this.transport = transport;
    }

    /** Returns the handshake that this node announced last. */
    Handshake own() {
        return Objects.requireNonNull(announced);
    }

    /** Sends the current state of this node to all other nodes. */
    void announce() {
        announced = hello();
        sentReport = report;
        transport.setHandshake(topology.encodeHandshake(announced, report));
    }

    /** Sets the report, and announces it at once if it can fence or release a process. */
    void setReport(NodeHealthReport current) {
        report = current;
        if (!current.fence().equals(sentReport.fence())
                || current.hasQuorum() != sentReport.hasQuorum()
                || !current.claims().equals(sentReport.claims())) {
            announce();
        }
    }

    /** Announces other changes of the report, which are frequent while a large cluster starts. */
    void announceIfChanged() {
        if (!report.equals(sentReport)) {
            announce();
        }
    }

    private Handshake hello() {
        boolean isFull = replicas.isAnyBucketReadOnly();
        Handshake.Room room = new Handshake.Room(0, 0, isFull);
        try {
            room = new Handshake.Room(device.usableBytes(), device.totalBytes(), isFull);
        } catch (IOException e) {
            LOG.debug("cannot determine the free disk space", e);
        }
        NodeIdentity identity = membership.identity();
        return new Handshake(
                identity.incarnation(),
                identity.clusterId(),
                isEmpty,
                layout,
                membership.targetSize(),
                membership.size(),
                membership.resizeRequest(),
                startedAtMillis,
                room,
                options.address().getHostString() + ":" + options.address().getPort(),
                options.clientAddress(),
                options.tlsAddress(),
                options.version(),
                ProtocolVersionRange.OWN,
                knowledge());
    }

    private Handshake.Knowledge knowledge() {
        Handshake.Knowledge features = membership.announcedFeatures();
        Set<String> known = new TreeSet<>(features.known());
        known.addAll(propagatedNames());
        return new Handshake.Knowledge(known, features.needed());
    }

    private Set<String> propagatedNames() {
        Set<String> names = new TreeSet<>(marks.names());
        names.addAll(lineages.names());
        return names;
    }

    /** See {@link LineagePropagator#lineage}. Thread-safe. */
    @Nullable StoreLineage lineage() {
        return lineages.lineage();
    }

    /** See {@link RestoreMarkerPropagator#isDrill}. Thread-safe. */
    boolean isDrill() {
        return marks.isDrill();
    }

    /** Records the lineage of a new cluster. Call before the node founds it. */
    void beginLineageOf(UUID cluster) throws IOException {
        lineages.found(cluster);
    }

    /** Gives an empty node the restore marks and the lineage of a cluster. Call before it joins. */
    void takeMarksOf(UUID cluster) throws IOException {
        Set<String> announced = new TreeSet<>();
        for (int node : membership.knownNodes()) {
            Handshake hello = Objects.requireNonNull(membership.handshakeOf(node));
            if (cluster.equals(hello.clusterId())) {
                announced.addAll(hello.knowledge().known());
            }
        }
        marks.clear();
        marks.adopt(announced);
        lineages.join(cluster, announced);
    }

    /**
     * Adopts the restore marks and the lineage of a member, and returns true if those of this node
     * have changed.
     */
    boolean adoptMarksOf(int node, Handshake hello) {
        if (!membership.isMember(node)) {
            return false;
        }
        Set<String> before = propagatedNames();
        try {
            marks.adopt(hello.knowledge().known());
            lineages.adopt(hello.knowledge().known());
        } catch (IOException e) {
            LOG.error(
                    "failed to save the cluster's store ids or restore marks in the data directory;"
                            + " retrying at the next handshake",
                    e);
        }
        if (propagatedNames().equals(before)) {
            return false;
        }
        announce();
        return true;
    }

    /** Passes a handshake to the membership; returns false if the node is incompatible. */
    boolean onHello(int node, long incarnation, Handshake hello) {
        boolean isNew = !membership.isUp(node);
        Handshake before = membership.handshakeOf(node);
        boolean isOtherRelease = before == null || !before.release().equals(hello.release());
        String rejection = membership.onHandshake(node, incarnation, hello);
        if (rejection != null) {
            if (!rejection.equals(rejections.put(node, rejection))) {
                // An empty node may be about to adopt the layout of the cluster.
                LOG.atLevel(hello.isEmpty() ? Level.WARN : Level.ERROR)
                        .log(
                                "node {} at {} cannot take part in the cluster: {}",
                                node,
                                hello.address(),
                                rejection);
            }
        } else {
            rejections.remove(node);
            if (isNew) {
                LOG.info("node {} joined the cluster at {}", node, hello.address());
            }
            if (isOtherRelease) {
                logOtherRelease(node, hello.release());
            }
        }
        return rejection == null;
    }

    private void logOtherRelease(int node, SoftwareRelease other) {
        SoftwareRelease own = own().release();
        if (!other.equals(own)) {
            LOG.info(
                    "node {} runs version {}, and this node runs {}; {}",
                    node,
                    other,
                    own,
                    other.protocol() < own.protocol()
                            ? other.describeMixedVersionLimits(own)
                            : own.describeMixedVersionLimits(other));
        }
    }
}
