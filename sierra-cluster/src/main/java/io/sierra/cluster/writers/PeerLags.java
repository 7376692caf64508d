package io.sierra.cluster.writers;

import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicLongArray;
import org.jspecify.annotations.Nullable;

/**
 * Confirmed entries that each node lacks. Heartbeats carry the number in 8 bytes after the first
 * byte, which is all that earlier versions read, and before the times of {@link PeerClocks}.
 */
final class PeerLags {
    private static final int END = 1 + Long.BYTES;

    /** Lag of a node that has not heard from all leaders, or does not report any. */
    static final long UNKNOWN = -1;

    private final AtomicLongArray lags;

    PeerLags(int maxNodes) {
        this.lags = new AtomicLongArray(maxNodes);
        for (int node = 0; node < maxNodes; node++) {
            set(node, UNKNOWN);
        }
    }

    void set(int node, long lag) {
        lags.set(node, lag);
    }

    /** Appends the lag of its sender to a heartbeat. */
    byte[] withLag(int sender, byte[] sign) {
        return ByteBuffer.allocate(END).put(sign).putLong(lags.get(sender)).array();
    }

    /** Handles a heartbeat. Any thread. */
    void onHeartbeat(int node, byte[] heartbeat) {
        boolean hasLag = heartbeat.length >= END + PeerClocks.LENGTH;
        set(node, hasLag ? ByteBuffer.wrap(heartbeat).getLong(1) : UNKNOWN);
    }

    /** Lag of a node; null if it is not known. */
    @Nullable Long of(int node) {
        long lag = lags.get(node);
        return lag == UNKNOWN ? null : (Long) lag;
    }
}
