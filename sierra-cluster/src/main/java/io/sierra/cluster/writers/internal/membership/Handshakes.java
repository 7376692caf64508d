package io.sierra.cluster.writers.internal.membership;

import io.sierra.cluster.ClusterOptions;
import io.sierra.cluster.membership.Hello;
import io.sierra.cluster.membership.Identity;
import io.sierra.cluster.membership.Membership;
import io.sierra.cluster.membership.Release;
import io.sierra.cluster.membership.Releases;
import io.sierra.cluster.membership.internal.NodeReport;
import io.sierra.cluster.membership.internal.TopologyAgreement;
import io.sierra.cluster.replica.Replicas;
import io.sierra.cluster.transport.PeerTransport;
import io.sierra.storage.io.Device;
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
 * Announces this node's {@link Hello}, and records and logs the handshakes of other nodes. Confined
 * to the {@link ClusterThread}.
 */
final class Handshakes {
    /** Uses ClusterManager's logger, so that existing log configuration applies. */
    private static final Logger LOG = LoggerFactory.getLogger(ClusterManager.LOGGER);

    private final ClusterOptions options;
    private final Hello.Layout layout;
    private final boolean isEmpty;
    private final RestoreMarks marks;
    private final Device device;
    private final Membership membership;
    private final TopologyAgreement topology;
    private final Replicas replicas;
    private final Releases releases;
    private final PeerTransport transport;
    private final long startedAtMillis;

    /** By node, the last logged reason for its incompatibility. */
    private final Map<Integer, String> refusals = new HashMap<>();

    private @Nullable Hello announced;
    private NodeReport report = NodeReport.NONE;
    private NodeReport sentReport = NodeReport.NONE;

    Handshakes(
            ClusterOptions options,
            Hello.Layout layout,
            boolean isEmpty,
            Device device,
            Membership membership,
            TopologyAgreement topology,
            Replicas replicas,
            Releases releases,
            PeerTransport transport,
            long startedAtMillis)
            throws IOException {
        this.startedAtMillis = startedAtMillis;
        this.options = options;
        this.layout = layout;
        this.isEmpty = isEmpty;
        this.marks = new RestoreMarks(device);
        this.device = device;
        this.membership = membership;
        this.topology = topology;
        this.replicas = replicas;
        this.releases = releases;
        this.transport = transport;
        membership.setDrill(marks.isDrillRunning());
    }

    /** Returns the handshake that this node announced last. */
    Hello own() {
        return Objects.requireNonNull(announced);
    }

    /** Sends the current state of this node to all other nodes. */
    void announce() {
        announced = hello();
        sentReport = report;
        transport.announce(topology.encode(announced, report));
    }

    /** Sets the report, and announces it at once if it can fence or release a process. */
    void setReport(NodeReport current) {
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

    private Hello hello() {
        boolean isFull = replicas.lackRoom();
        Hello.Room room = new Hello.Room(0, 0, isFull);
        try {
            room = new Hello.Room(device.usableBytes(), device.totalBytes(), isFull);
        } catch (IOException e) {
            LOG.debug("cannot determine the free disk space", e);
        }
        Identity identity = membership.identity();
        return new Hello(
                identity.incarnation(),
                identity.clusterId(),
                isEmpty,
                layout,
                membership.wanted(),
                membership.size(),
                membership.resize(),
                startedAtMillis,
                room,
                options.address().getHostString() + ":" + options.address().getPort(),
                options.clientAddress(),
                options.tlsAddress(),
                options.version(),
                membership.protocol(),
                knowledge());
    }

    private Hello.Knowledge knowledge() {
        Hello.Knowledge features = membership.knowledge();
        Set<String> known = new TreeSet<>(features.known());
        known.addAll(marks.names());
        return new Hello.Knowledge(known, features.needed(), features.proposed());
    }

    /** Gives an empty node the {@link RestoreMarks} of a cluster. Call before the node joins. */
    void takeMarksOf(UUID cluster) throws IOException {
        marks.clear();
        for (int node : membership.known()) {
            Hello hello = Objects.requireNonNull(membership.helloOf(node));
            if (cluster.equals(hello.clusterId())) {
                marks.adopt(hello.knowledge().known());
            }
        }
        membership.setDrill(marks.isDrillRunning());
    }

    /**
     * Adopts the {@link RestoreMarks} of a member, and returns true if this node's marks have
     * changed.
     */
    boolean adoptMarksOf(int node, Hello hello) {
        if (!membership.isMember(node)) {
            return false;
        }
        Set<String> before = marks.names();
        try {
            marks.adopt(hello.knowledge().known());
        } catch (IOException e) {
            LOG.error(
                    "failed to save the marks of the cluster's restore in the data directory;"
                            + " retrying at the next handshake",
                    e);
        }
        if (marks.names().equals(before)) {
            return false;
        }
        membership.setDrill(marks.isDrillRunning());
        announce();
        return true;
    }

    /** Passes a handshake to the membership; returns false if the node is incompatible. */
    boolean onHello(int node, long incarnation, Hello hello) {
        boolean isNew = !membership.isUp(node);
        boolean isOtherRelease = releases.onHello(node, hello.release());
        String refusal = membership.onHello(node, incarnation, hello);
        if (refusal != null) {
            if (!refusal.equals(refusals.put(node, refusal))) {
                // An empty node may be about to adopt the layout of the cluster.
                LOG.atLevel(hello.isEmpty() ? Level.WARN : Level.ERROR)
                        .log(
                                "node {} at {} cannot take part in the cluster: {}",
                                node,
                                hello.address(),
                                refusal);
            }
        } else {
            refusals.remove(node);
            if (isNew) {
                LOG.info("node {} joined the cluster at {}", node, hello.address());
            }
            if (isOtherRelease) {
                logOtherRelease(node, hello.release());
            }
        }
        return refusal == null;
    }

    private void logOtherRelease(int node, Release other) {
        Release own = own().release();
        if (!other.equals(own)) {
            LOG.info(
                    "node {} runs version {}, and this node runs {}; {}",
                    node,
                    other,
                    own,
                    other.protocol() < own.protocol()
                            ? other.limitsBeside(own)
                            : own.limitsBeside(other));
        }
    }
}
