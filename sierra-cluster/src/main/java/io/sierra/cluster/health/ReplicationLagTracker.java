package io.sierra.cluster.health;

import java.util.concurrent.atomic.AtomicLongArray;
import org.jspecify.annotations.Nullable;

/** The replication lag of each node, in committed entries. Thread-safe. */
public final class ReplicationLagTracker {
    /** Lag of a node that has not heard from all its leaders, or that does not report lag. */
    public static final long UNKNOWN = -1;

    private final AtomicLongArray lags;

    public ReplicationLagTracker(int maxNodes) {
        this.lags = new AtomicLongArray(maxNodes);
        for (int node = 0; node < maxNodes; node++) {
            setLag(node, UNKNOWN);
        }
    }

    public void setLag(int node, long lag) {
        lags.set(node, lag);
    }

    /** Returns the lag of a node, or {@link #UNKNOWN}. */
    public long lagOf(int node) {
        return lags.get(node);
    }

    /** Returns the lag of a node; null if unknown. */
    public @Nullable Long lagOrNull(int node) {
        long lag = lagOf(node);
        return lag == UNKNOWN ? null : (Long) lag;
    }
}
