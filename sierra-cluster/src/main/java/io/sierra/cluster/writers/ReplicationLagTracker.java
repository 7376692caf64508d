package io.sierra.cluster.writers;

import java.util.concurrent.atomic.AtomicLongArray;
import org.jspecify.annotations.Nullable;

/** The replication lag of each node, in committed entries. Thread-safe. */
final class ReplicationLagTracker {
    /** Lag of a node that has not heard from all its leaders, or that does not report lag. */
    static final long UNKNOWN = -1;

    private final AtomicLongArray lags;

    ReplicationLagTracker(int maxNodes) {
        this.lags = new AtomicLongArray(maxNodes);
        for (int node = 0; node < maxNodes; node++) {
            set(node, UNKNOWN);
        }
    }

    void set(int node, long lag) {
        lags.set(node, lag);
    }

    /** Returns the lag of a node, or {@link #UNKNOWN}. */
    long get(int node) {
        return lags.get(node);
    }

    /** Returns the lag of a node; null if unknown. */
    @Nullable Long of(int node) {
        long lag = get(node);
        return lag == UNKNOWN ? null : (Long) lag;
    }
}
