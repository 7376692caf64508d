package io.sierra.cluster.transport;

import io.sierra.storage.concurrent.Published;
import java.util.concurrent.TimeUnit;

/**
 * Estimates whether a socket write can complete without blocking, which holds if the peer was heard
 * recently and little was written since. Thread-safe, but concurrent writers may overshoot.
 */
final class SendBufferEstimator {
    /** Bytes that may be written between two messages from the peer; kernel buffers hold them. */
    static final int MAX_UNHEARD_BYTES = 64 << 10;

    /** Maximum time without data from the peer for which it still counts as responsive. */
    static final long MAX_SILENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** A burst of this size may fill the socket buffers even though the peer is responsive. */
    static final int BURST_BYTES = 4 * MAX_UNHEARD_BYTES;

    /** How long after a burst its data may still be unread. */
    static final long COOLDOWN_NANOS = 2 * MAX_SILENCE_NANOS;

    @Published private volatile long heardNanos;
    @Published private volatile long lastBurstNanos;
    @Published private volatile int unheardBytes;

    SendBufferEstimator(long nowNanos) {
        heardNanos = nowNanos - MAX_SILENCE_NANOS;
        lastBurstNanos = nowNanos;
    }

    boolean canWriteNow(long lengthBytes, long nowNanos) {
        return unheardBytes + lengthBytes <= MAX_UNHEARD_BYTES
                && nowNanos - heardNanos < MAX_SILENCE_NANOS
                && nowNanos - lastBurstNanos > COOLDOWN_NANOS;
    }

    long silenceNanos(long nowNanos) {
        return nowNanos - heardNanos;
    }

    /** Records written bytes. For one thread at a time. */
    void onWritten(int lengthBytes, long nowNanos) {
        int unheard = unheardBytes + lengthBytes;
        unheardBytes = unheard;
        if (unheard > BURST_BYTES) {
            lastBurstNanos = nowNanos;
        }
    }

    /** Records that data has arrived from the peer. */
    void onHeard(long nowNanos) {
        heardNanos = nowNanos;
        unheardBytes = 0;
    }
}
