package io.sierra.cluster.writers;

import io.sierra.cluster.membership.Membership;
import io.sierra.cluster.partition.Terms;
import io.sierra.cluster.partition.internal.Fence;
import io.sierra.cluster.replica.Replicas;
import io.sierra.storage.concurrent.Published;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLongArray;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whose messages this node accepts, and applies the {@link FencingRules}. Confined to the
 * {@link ClusterThread}.
 */
final class Admission {
    /** Uses ClusterManager's logger, so that existing log configuration applies. */
    private static final Logger LOG = LoggerFactory.getLogger(ClusterManager.class);

    private final Membership membership;
    private final Replicas replicas;
    private final boolean isRecovered;
    private final Runnable onChange;

    /** By node index, the incarnation whose messages are accepted; 0 if none. */
    @Published private final AtomicLongArray admitted = new AtomicLongArray(Terms.MAX_NODES);

    private @Nullable Fence fence;

    /**
     * Creates an instance that has admitted no node yet.
     *
     * @param isRecovered see {@link FencingRules#of}
     * @param onChange called when a node is admitted or excluded
     */
    Admission(Membership membership, Replicas replicas, boolean isRecovered, Runnable onChange) {
        this.membership = membership;
        this.replicas = replicas;
        this.isRecovered = isRecovered;
        this.onChange = onChange;
    }

    /** Returns true if messages from this incarnation of a node are accepted. Thread-safe. */
    boolean isAdmitted(int node, long incarnation) {
        return admitted.get(node) == incarnation;
    }

    /** Accepts messages of a node only if it belongs to the same cluster. */
    void admit(int node) {
        long incarnation =
                fence == null && membership.isMember(node) ? membership.incarnationOf(node) : 0;
        if (admitted.getAndSet(node, incarnation) != incarnation) {
            onChange.run();
        }
    }

    /** Repeats {@link #admit} for all known nodes. */
    void admitAll() {
        membership.known().forEach(this::admit);
    }

    /** Returns null unless this node must not serve. */
    @Nullable Fence fence() {
        return fence;
    }

    void updateFence() {
        Fence next = FencingRules.of(membership, isRecovered);
        if (Objects.equals(next, fence)) {
            return;
        }
        fence = next;
        replicas.setFenced(next != null);
        admitAll();
        if (next == null) {
            LOG.info("this node is no longer fenced");
        } else {
            LOG.error("this node is fenced and does not serve clients: {}", next.reason());
        }
    }
}
