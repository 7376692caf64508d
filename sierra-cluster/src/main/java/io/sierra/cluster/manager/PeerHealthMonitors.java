package io.sierra.cluster.manager;

import static java.util.stream.Collectors.toSet;

import io.sierra.cluster.config.ClusterOptions;
import io.sierra.cluster.health.BrokenLinkDetector;
import io.sierra.cluster.health.ClockSkewEstimator;
import io.sierra.cluster.health.ClusterConnectivity;
import io.sierra.cluster.health.Heartbeat;
import io.sierra.cluster.health.HeartbeatMonitor;
import io.sierra.cluster.health.NodeHealthMonitor;
import io.sierra.cluster.health.ReplicationLagTracker;
import io.sierra.cluster.health.UserListTracker;
import io.sierra.cluster.partition.ElectionTerms;
import io.sierra.cluster.remote.PartitionMetadataCache;
import io.sierra.cluster.remote.RemoteReadManager;
import io.sierra.cluster.remote.WatchedPartitions;
import io.sierra.cluster.replica.ReplicaManager;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.transport.PeerTransport;
import io.sierra.storage.deadline.DeadlineClock;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Exchanges heartbeats with the other nodes, and holds the monitors that the heartbeats feed:
 * liveness, broken links, overload, replication lag, clock skew and the user list.
 */
public final class PeerHealthMonitors {
    private final int ownNode;
    private final PeerTransport transport;
    private final Supplier<MembershipView> nodes;
    private final HeartbeatMonitor heartbeats;
    private final ClusterConnectivity connectivity;
    private final BrokenLinkDetector links;
    private final NodeHealthMonitor health;
    private final ReplicationLagTracker lags = new ReplicationLagTracker(ElectionTerms.MAX_NODES);
    private final ClockSkewEstimator clocks;
    private final PartitionMetadataCache known;
    private final UserListTracker userList;
    private final WatchedPartitions watched;
    private final ClusterThread thread;

    /** Whether additional heartbeats are about to report newly watched partitions. */
    private final AtomicBoolean isWatchReportDue = new AtomicBoolean();

    public PeerHealthMonitors(
            ClusterOptions options,
            RemoteReadManager remote,
            ReplicaManager replicas,
            PeerTransport transport,
            ClockSkewEstimator clocks,
            Supplier<MembershipView> nodes,
            NodeRuntime runtime) {
        this.ownNode = options.nodeIndex();
        this.transport = transport;
        this.clocks = clocks;
        this.nodes = nodes;
        this.known = remote.metadataCache();
        this.watched = remote.watchedPartitions();
        this.thread = runtime.thread();
        this.heartbeats =
                new HeartbeatMonitor(
                        ElectionTerms.MAX_NODES, this::sendHeartbeat, replicas::onNodeDown);
        this.connectivity =
                new ClusterConnectivity(
                        ownNode,
                        known,
                        heartbeats,
                        () -> nodes.get().voters(),
                        (peer, id) -> nodes.get().running().isOffline(peer, id),
                        options.patience(),
                        runtime::nanoTime);
        this.links = new BrokenLinkDetector(heartbeats::isReachable, runtime.nanoTime());
        this.health =
                new NodeHealthMonitor(
                        ownNode,
                        heartbeats::isReachable,
                        replicas::setDormancyAllowed,
                        replicas::setClusterOverloaded,
                        runtime.nanoTime());
        heartbeats.extendTimeoutFor(health::isOverloaded);
        this.userList =
                new UserListTracker(
                        ownNode,
                        this::possibleVoters,
                        heartbeats::isReachable,
                        this::sendHeartbeats,
                        options.patience(),
                        runtime.nanoClock());
        watched.setAdditionListener(this::reportWatchedPartitions);
    }

    private void reportWatchedPartitions() {
        if (isWatchReportDue.compareAndSet(false, true)) {
            thread.execute(() -> {
                isWatchReportDue.set(false);
                sendHeartbeats();
            });
        }
    }

    /**
     * Returns the nodes that hold replicas. A node that has restarted alone knows only the voters
     * of its own partitions, and must not take those for the whole cluster.
     */
    private Set<Integer> possibleVoters() {
        MembershipView snapshot = nodes.get();
        if (snapshot.voters().size() == snapshot.members().size()) {
            return snapshot.voters();
        }
        boolean knowsAllVoters =
                IntStream.range(0, known.partitionCount())
                        .noneMatch(id -> known.replicaStateOf(id).voters().isEmpty());
        return knowsAllVoters
                ? known.allVoters()
                : snapshot.members().stream().map(ClusterStatus.Member::index).collect(toSet());
    }

    private void sendHeartbeats() {
        nodes.get().liveNodes().stream()
                .filter(node -> node != ownNode)
                .forEach(this::sendHeartbeat);
    }

    private void sendHeartbeat(int node) {
        // First, because the receiver takes the other fields to be no older than the timestamps.
        Heartbeat.Timestamps timestamps = clocks.timestampsFor(node);
        Heartbeat heartbeat =
                new Heartbeat(
                        lags.lagOf(ownNode),
                        links.localReachability(),
                        health.ownHealth(),
                        userList.ownVersion(),
                        watched.ids(),
                        timestamps);
        var _ = transport.send(node, heartbeat.encode());
    }

    public void onHeartbeat(int node, Heartbeat heartbeat) {
        clocks.onHeartbeat(node, heartbeat.timestamps());
        lags.setLag(node, heartbeat.lag());
        health.onHeartbeat(node, heartbeat.health());
        links.onHeartbeat(node, heartbeat.reach());
        userList.onHeartbeat(
                node, heartbeat.usersVersion(), clocks.maxAgeNanos(heartbeat.timestamps()));
    }

    /** See {@link DeadlineClock.Peers}. */
    public @Nullable List<Long> peerClocks() {
        MembershipView snapshot = nodes.get();
        List<Long> offsets = new ArrayList<>();
        boolean hasPeers = snapshot.replicationFactor() > 1 && snapshot.voters().size() > 1;
        for (ClusterStatus.Member node : snapshot.members()) {
            if (node.index() != ownNode) {
                Long ahead =
                        clocks.recentClockSkewMillis(
                                node.index(), DeadlineClock.MAX_MEASUREMENT_AGE_MILLIS);
                hasPeers |= heartbeats.isReachable(node.index());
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

    public BrokenLinkDetector brokenLinkDetector() {
        return links;
    }

    public UserListTracker userList() {
        return userList;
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
