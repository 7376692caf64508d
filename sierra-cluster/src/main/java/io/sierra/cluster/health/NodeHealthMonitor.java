package io.sierra.cluster.health;

import io.sierra.cluster.health.Heartbeat.Health;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntPredicate;

/**
 * Tracks whether each node reports itself as healthy, unhealthy or overloaded, and adjusts the
 * replication timing of all partitions. While any node is overloaded, all use the longest timeouts.
 *
 * <p>Idle partitions may stop their heartbeats (rule A11) while every node is healthy and hears
 * every other node. A leader that fails or steps down makes its node silent or unhealthy, so the
 * node heartbeats wake all partitions.
 *
 * <p>Confined to one thread, except for {@link #onHeartbeat}.
 */
public final class NodeHealthMonitor {
    /** An idle bucket thread runs once a second, so a longer pause means that its disk hangs. */
    public static final Duration STALL_TIMEOUT = Duration.ofMillis(1_500);

    /** Minimum time for which a problem is reported, so that no peer misses the report. */
    private static final long HOLD_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final int ownNode;
    private final IntPredicate isNodeReachable;
    private final Consumer<Boolean> onDormancy;
    private final Consumer<Boolean> onOverload;
    private final Map<Integer, Health> states = new ConcurrentHashMap<>();
    private long problemNanos;
    private boolean allowsDormancy;
    private boolean isAnyOverloaded;

    public NodeHealthMonitor(
            int ownNode,
            IntPredicate isNodeReachable,
            Consumer<Boolean> onDormancy,
            Consumer<Boolean> onOverload,
            long nowNanos) {
        this.ownNode = ownNode;
        this.isNodeReachable = isNodeReachable;
        this.onDormancy = onDormancy;
        this.onOverload = onOverload;
        this.problemNanos = nowNanos;
    }

    public Health ownHealth() {
        return stateOf(ownNode);
    }

    public void onHeartbeat(int node, Health health) {
        states.put(node, health);
    }

    private Health stateOf(int node) {
        return states.getOrDefault(node, Health.UNHEALTHY);
    }

    public boolean isOverloaded(int node) {
        return stateOf(node) == Health.OVERLOADED;
    }

    private boolean hasReachableOverloadedNode() {
        return states.keySet().stream().anyMatch(node -> isOverloaded(node) && hears(node));
    }

    private boolean hears(int node) {
        return node == ownNode || isNodeReachable.test(node);
    }

    /**
     * Updates the decision.
     *
     * @param voters the nodes that hold replicas
     * @param isHealthy whether this node hears all leaders and can write to all its buckets
     */
    public void onTick(
            long nowNanos, Set<Integer> voters, boolean isHealthy, boolean isOverloaded) {
        if (!isHealthy || isOverloaded || !voters.stream().allMatch(this::hears)) {
            problemNanos = nowNanos;
        }
        states.put(
                ownNode,
                isOverloaded
                        ? Health.OVERLOADED
                        : nowNanos - problemNanos < HOLD_NANOS ? Health.UNHEALTHY : Health.HEALTHY);
        if (allowsDormancy
                != (stateOf(ownNode) == Health.HEALTHY
                        && voters.stream().allMatch(node -> stateOf(node) == Health.HEALTHY))) {
            allowsDormancy = !allowsDormancy;
            onDormancy.accept(allowsDormancy);
        }
        if (isAnyOverloaded != hasReachableOverloadedNode()) {
            isAnyOverloaded = !isAnyOverloaded;
            onOverload.accept(isAnyOverloaded);
        }
    }

    public boolean allowsDormancy() {
        return allowsDormancy;
    }
}
