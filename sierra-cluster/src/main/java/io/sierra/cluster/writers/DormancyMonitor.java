package io.sierra.cluster.writers;

import java.time.Duration;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntPredicate;

/**
 * Decides whether idle partitions may stop their heartbeats (rule A11), which is the case while
 * every node is healthy and hears every other node. A leader that fails or steps down makes its
 * node silent or unhealthy, so the node heartbeats wake all partitions.
 *
 * <p>A heartbeat carries the sender's health in one byte after that of the {@link
 * BrokenLinkDetector}. Older releases send no such byte, so a mixed cluster stays awake. Confined
 * to one thread, except for {@link #onHeartbeat}.
 */
final class DormancyMonitor {
    /** An idle bucket thread runs once a second, so a longer pause means that its disk hangs. */
    static final Duration STALL_TIMEOUT = Duration.ofMillis(1_500);

    private static final int OFFSET = BrokenLinkDetector.OFFSET + 1;

    /** Minimum time for which a problem is reported, so that no peer misses the report. */
    private static final long HOLD_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final int ownNode;
    private final IntPredicate hearsNode;
    private final Consumer<Boolean> onChange;
    private final Set<Integer> healthyNodes = ConcurrentHashMap.newKeySet();
    private long problemNanos;
    private boolean isAllowed;

    DormancyMonitor(
            int ownNode, IntPredicate hearsNode, Consumer<Boolean> onChange, long nowNanos) {
        this.ownNode = ownNode;
        this.hearsNode = hearsNode;
        this.onChange = onChange;
        this.problemNanos = nowNanos;
    }

    byte[] withHealth(byte[] heartbeat) {
        byte[] extended = Arrays.copyOf(heartbeat, OFFSET + 1);
        extended[OFFSET] = (byte) (healthyNodes.contains(ownNode) ? 1 : 0);
        return extended;
    }

    void onHeartbeat(int node, byte[] heartbeat) {
        setHealthy(
                node,
                heartbeat.length > OFFSET + ClockSkewEstimator.LENGTH && heartbeat[OFFSET] == 1);
    }

    private void setHealthy(int node, boolean isHealthy) {
        if (isHealthy) {
            healthyNodes.add(node);
        } else {
            healthyNodes.remove(node);
        }
    }

    /**
     * Updates the decision.
     *
     * @param voters the nodes that hold replicas
     * @param isHealthy whether this node hears all leaders and can write to all its buckets
     */
    void onTick(long nowNanos, Set<Integer> voters, boolean isHealthy) {
        if (!isHealthy
                || !voters.stream().allMatch(node -> node == ownNode || hearsNode.test(node))) {
            problemNanos = nowNanos;
        }
        setHealthy(ownNode, nowNanos - problemNanos >= HOLD_NANOS);
        if (isAllowed != (healthyNodes.contains(ownNode) && healthyNodes.containsAll(voters))) {
            isAllowed = !isAllowed;
            onChange.accept(isAllowed);
        }
    }

    boolean isAllowed() {
        return isAllowed;
    }
}
