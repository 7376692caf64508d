package io.sierra.cluster.writers.internal.membership;

import io.sierra.cluster.ClusterOptions;
import io.sierra.cluster.ClusterStatus;
import io.sierra.cluster.partition.Terms;
import io.sierra.cluster.remote.KnownPartitions;
import io.sierra.cluster.replica.Replicas;
import io.sierra.cluster.transport.PeerTransport;
import io.sierra.cluster.writers.internal.health.BrokenLinkDetector;
import io.sierra.cluster.writers.internal.health.ClockSkewEstimator;
import io.sierra.cluster.writers.internal.health.ClusterConnectivity;
import io.sierra.cluster.writers.internal.health.Heartbeat;
import io.sierra.cluster.writers.internal.health.HeartbeatMonitor;
import io.sierra.cluster.writers.internal.health.NodeHealthMonitor;
import io.sierra.cluster.writers.internal.health.ReplicationLagTracker;
import io.sierra.storage.deadline.internal.DeadlineClock;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Exchanges heartbeats with the other nodes, and holds the monitors that the heartbeats feed:
 * liveness, broken links, overload, replication lag and clock skew.
 */
public final class PeerMonitors {
    private final int ownNode;
    private final PeerTransport transport;
    private final Supplier<MembershipSnapshot> nodes;
    private final HeartbeatMonitor heartbeats;
    private final ClusterConnectivity connectivity;
    private final BrokenLinkDetector links;
    private final NodeHealthMonitor health;
    private final ReplicationLagTracker lags = new ReplicationLagTracker(Terms.MAX_NODES);
    private final ClockSkewEstimator clocks;

    public PeerMonitors(
            ClusterOptions options,
            KnownPartitions known,
            Replicas replicas,
            PeerTransport transport,
            ClockSkewEstimator clocks,
            Supplier<MembershipSnapshot> nodes,
            NodeRuntime runtime) {
        this.ownNode = options.nodeIndex();
        this.transport = transport;
        this.clocks = clocks;
        this.nodes = nodes;
        this.heartbeats =
                new HeartbeatMonitor(Terms.MAX_NODES, this::sendHeartbeat, replicas::onNodeGone);
        this.connectivity =
                new ClusterConnectivity(
                        ownNode,
                        known,
                        heartbeats,
                        () -> nodes.get().voters(),
                        (peer, id) -> nodes.get().running().isOffline(peer, id),
                        options.patience());
        this.links = new BrokenLinkDetector(known, heartbeats::isHeard, runtime.nanoTime());
        this.health =
                new NodeHealthMonitor(
                        ownNode,
                        heartbeats::isHeard,
                        replicas::allowDormancy,
                        replicas::setClusterOverloaded,
                        runtime.nanoTime());
        heartbeats.tolerate(health::isOverloaded);
    }

    private void sendHeartbeat(int node) {
        Heartbeat heartbeat =
                new Heartbeat(
                        lags.get(ownNode),
                        links.ownReach(),
                        health.ownHealth(),
                        clocks.timestampsFor(node));
        var _ = transport.send(node, heartbeat.encode());
    }

    public void onHeartbeat(int node, Heartbeat heartbeat) {
        clocks.onHeartbeat(node, heartbeat.timestamps());
        lags.set(node, heartbeat.lag());
        health.onHeartbeat(node, heartbeat.health());
        links.onHeartbeat(node, heartbeat.reach());
    }

    /** See {@link DeadlineClock.Peers}. */
    public @Nullable List<Long> peerClocks() {
        MembershipSnapshot snapshot = nodes.get();
        List<Long> offsets = new ArrayList<>();
        boolean hasPeers = snapshot.replicationFactor() > 1 && snapshot.voters().size() > 1;
        for (ClusterStatus.Member node : snapshot.members()) {
            if (node.index() != ownNode) {
                Long ahead =
                        clocks.recentAheadMillis(
                                node.index(), DeadlineClock.MAX_MEASUREMENT_AGE_MILLIS);
                hasPeers |= heartbeats.isHeard(node.index());
                if (ahead != null) {
                    offsets.add(ahead);
                }
            }
        }
        return hasPeers && offsets.isEmpty() ? null : offsets;
    }

    public HeartbeatMonitor heartbeats() {
        return heartbeats;
    }

    public ClusterConnectivity connectivity() {
        return connectivity;
    }

    public BrokenLinkDetector links() {
        return links;
    }

    NodeHealthMonitor health() {
        return health;
    }

    ReplicationLagTracker lags() {
        return lags;
    }

    ClockSkewEstimator clocks() {
        return clocks;
    }
}
