package io.sierra.cluster.health;

import io.sierra.cluster.remote.PartitionMetadataCache;
import io.sierra.cluster.remote.RemoteReadManager;
import io.sierra.cluster.replica.ReplicaManager;
import io.sierra.cluster.replica.ReplicaStateTable;
import io.sierra.cluster.transport.MessageKinds;
import io.sierra.cluster.transport.PeerMessageSender;
import java.nio.ByteBuffer;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The heartbeats, health and metadata of a node, driven as the {@code ClusterManager} does. */
public final class SimulatedNodeMonitor {
    private static final int TICKS_PER_CHECK = 4;
    private static final int TICKS_PER_METADATA = 40;

    private final int partitions;
    private final Set<Integer> nodes;
    private final Set<Integer> others = new TreeSet<>();
    private final ReplicaManager replicas;
    private final RemoteReadManager remote;
    private final PeerMessageSender sender;
    private final HeartbeatMonitor heartbeats;
    private final NodeHealthMonitor health;
    private int ticks;
    private long checkedVersion = -1;
    private boolean knowsAllLeaders;

    public SimulatedNodeMonitor(
            int index,
            int nodeCount,
            int partitions,
            ReplicaManager replicas,
            RemoteReadManager remote,
            PeerMessageSender sender,
            long nowNanos) {
        this.partitions = partitions;
        this.nodes = IntStream.range(0, nodeCount).boxed().collect(Collectors.toSet());
        this.replicas = replicas;
        this.remote = remote;
        this.sender = sender;
        this.heartbeats =
                new HeartbeatMonitor(nodeCount, this::sendHeartbeat, replicas::onNodeDown);
        this.health =
                new NodeHealthMonitor(
                        index,
                        heartbeats::isReachable,
                        replicas::setDormancyAllowed,
                        replicas::setClusterOverloaded,
                        nowNanos);
        heartbeats.extendTimeoutFor(health::isOverloaded);
    }

    private void sendHeartbeat(int node) {
        Heartbeat heartbeat =
                new Heartbeat(
                        /* lag= */ 0,
                        Heartbeat.Reach.SOME_LEADERS,
                        health.ownHealth(),
                        UserListTracker.UNKNOWN,
                        remote.watchedPartitions().ids(),
                        new Heartbeat.Timestamps(0, 0, 0));
        var _ = sender.send(node, heartbeat.encode());
    }

    public void onHello(int node) {
        others.add(node);
        remote.onNodeStatusChanged(node, /* isUp= */ true);
    }

    public void onMessage(int node, byte[] message, long nowNanos) {
        heartbeats.onMessage(node, nowNanos);
        switch (message[0]) {
            case MessageKinds.HEARTBEAT -> {
                Heartbeat heartbeat = Heartbeat.decode(message);
                health.onHeartbeat(node, heartbeat.health());
                remote.broadcaster().onWatched(node, heartbeat.watched());
            }
            case MessageKinds.METADATA -> remote.onMessage(node, message);
            default -> replicas.onMessages(node, ByteBuffer.wrap(message));
        }
    }

    /** Must be called every 50 ms. */
    public void onTick(long nowNanos) {
        boolean hasSentHeartbeats = heartbeats.onTick(nowNanos, others);
        if (ticks % TICKS_PER_METADATA == 0) {
            remote.broadcaster().broadcastAll();
        } else if (hasSentHeartbeats) {
            remote.broadcaster().broadcastChanges();
        } else {
            remote.broadcaster().broadcastUrgent();
        }
        if (++ticks % TICKS_PER_CHECK == 0) {
            health.onTick(
                    nowNanos,
                    nodes,
                    knowsAllLeaders()
                            && !replicas.isAnyBucketStalled(NodeHealthMonitor.STALL_TIMEOUT),
                    replicas.isOverloaded());
        }
    }

    private boolean knowsAllLeaders() {
        PartitionMetadataCache known = remote.metadataCache();
        if (checkedVersion != known.version()) {
            checkedVersion = known.version();
            knowsAllLeaders =
                    IntStream.range(0, partitions)
                            .allMatch(id -> known.leaderOf(id) != ReplicaStateTable.NOBODY);
        }
        return knowsAllLeaders;
    }
}
