package io.sierra.cluster.writers;

import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicLongArray;
import org.jspecify.annotations.Nullable;

/**
 * The replication lag of each node, in committed entries. A heartbeat carries the lag in 8 bytes
 * between its type byte, which is all that older releases read, and the {@link ClockSkewEstimator}
 * times.
 */
final class ReplicationLagTracker {
    private static final int END = 1 + Long.BYTES;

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

    byte[] withLag(int sender, byte[] heartbeat) {
        return ByteBuffer.allocate(END).put(heartbeat).putLong(lags.get(sender)).array();
    }

    /** Updates the sender's lag from a heartbeat. Thread-safe. */
    void onHeartbeat(int node, byte[] heartbeat) {
        boolean hasLag = heartbeat.length >= END + ClockSkewEstimator.LENGTH;
        set(node, hasLag ? ByteBuffer.wrap(heartbeat).getLong(1) : UNKNOWN);
    }

    /** Returns the lag of a node; null if unknown. */
    @Nullable Long of(int node) {
        long lag = lags.get(node);
        return lag == UNKNOWN ? null : (Long) lag;
    }
}
