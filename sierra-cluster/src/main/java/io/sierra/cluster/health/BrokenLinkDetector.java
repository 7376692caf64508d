package io.sierra.cluster.health;

import io.sierra.cluster.health.Heartbeat.Reach;
import io.sierra.storage.concurrent.Published;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;

/**
 * Detects a partial network failure in which this node cannot reach some partition leaders, while
 * another node reaches all of them. Every partition then has a connected quorum, and clients should
 * use the other node. Thread-safe.
 */
public final class BrokenLinkDetector {
    /** Longer than the time by which nodes differ in learning of a new leader. */
    private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** Longer than one exclusion of a flapping node, during which the node hears no peer. */
    private static final long AVOID_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final IntPredicate isNodeReachable;
    private final Map<Integer, Reach> peers = new ConcurrentHashMap<>();
    private long servingNanos;
    private boolean isFlapping;
    private long avoidedUntilNanos;
    @Published private volatile boolean servesAll;
    @Published private volatile String problem = "";

    public BrokenLinkDetector(IntPredicate isNodeReachable, long nowNanos) {
        this.isNodeReachable = isNodeReachable;
        this.servingNanos = nowNanos;
    }

    /** Returns the reach that this node reports in its heartbeats. */
    public Reach localReachability() {
        return servesAll ? Reach.ALL_LEADERS : Reach.SOME_LEADERS;
    }

    public void onHeartbeat(int node, Reach reach) {
        peers.put(node, reach);
    }

    /** Takes the result of the {@link FlappingDetector}. Call before {@link #onTick}. */
    public void setFlapping(long nowNanos, boolean flapping) {
        if (flapping && !isFlapping) {
            peers.clear(); // the peers may have been isolated too since their last heartbeat
            avoidedUntilNanos = nowNanos;
        }
        isFlapping = flapping;
    }

    /**
     * Updates the result. Call from one thread.
     *
     * @param missed the partitions whose leader this node does not hear
     * @param isHealthy whether the local store could serve the clients of other nodes
     */
    public void onTick(long nowNanos, List<Integer> missed, boolean isHealthy) {
        servesAll = isHealthy && missed.isEmpty() && !isFlapping;
        if (isFlapping && hasReachableServingPeer()) {
            avoidedUntilNanos = nowNanos + AVOID_NANOS;
        }
        if (isFlapping && nowNanos - avoidedUntilNanos < 0) {
            problem =
                    "this node recently lost contact with the cluster, and still cannot reach every"
                            + " node: check the network between the nodes";
        } else if (missed.isEmpty() || !hasReachableServingPeer()) {
            servingNanos = nowNanos;
            problem = "";
        } else if (nowNanos - servingNanos >= GRACE_NANOS) {
            problem =
                    ("this node cannot reach the leader of partition %d (%d partitions in total),"
                                    + " but another node can: check the network between the nodes")
                            .formatted(missed.getFirst(), missed.size());
        }
    }

    private boolean hasReachableServingPeer() {
        return peers.entrySet().stream()
                .anyMatch(peer ->
                        peer.getValue() == Reach.ALL_LEADERS
                                && isNodeReachable.test(peer.getKey()));
    }

    /** Returns why clients should use another node; empty if they need not. */
    public String problem() {
        return problem;
    }
}
