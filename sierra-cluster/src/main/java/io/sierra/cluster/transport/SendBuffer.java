package io.sierra.cluster.transport;

import io.sierra.storage.concurrent.Published;
import java.util.concurrent.TimeUnit;

/**
 * Tells whether a connection takes bytes at once: its buffers cannot be full if the other side has
 * answered just now and got little since. A write to full ones waits for a node that may have
 * stopped reading. Any thread; a few that come at the same moment may write more together.
 */
final class SendBuffer {
    /**
     * Maximum length of writes before the other side is heard again. The kernels on both sides have
     * room for them from the first moment of a connection, though nobody reads.
     */
    static final int MAX_UNHEARD_BYTES = 64 << 10;

    /** Time in which a node that is up is heard several times. */
    static final long MAX_SILENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** Length of writes that may fill the buffers for a while, though the other side is heard. */
    static final int MUCH_BYTES = 4 * MAX_UNHEARD_BYTES;

    /** Time after so much for which it may still be unread. */
    static final long CALM_NANOS = 2 * MAX_SILENCE_NANOS;

    @Published private volatile long heardNanos;
    @Published private volatile long lastMuchNanos;
    @Published private volatile int unheardBytes;

    /** Creates the state of a connection on which nothing was heard yet. */
    SendBuffer(long nowNanos) {
        heardNanos = nowNanos - MAX_SILENCE_NANOS;
        lastMuchNanos = nowNanos;
    }

    boolean takesAtOnce(long lengthBytes, long nowNanos) {
        return unheardBytes + lengthBytes <= MAX_UNHEARD_BYTES
                && nowNanos - heardNanos < MAX_SILENCE_NANOS
                && nowNanos - lastMuchNanos > CALM_NANOS;
    }

    /** Counts written bytes; one thread at a time. */
    void onWritten(int lengthBytes, long nowNanos) {
        int unheard = unheardBytes + lengthBytes;
        unheardBytes = unheard;
        if (unheard > MUCH_BYTES) {
            lastMuchNanos = nowNanos;
        }
    }

    /** Notes that something has come from the other side. */
    void onHeard(long nowNanos) {
        heardNanos = nowNanos;
        unheardBytes = 0;
    }
}
