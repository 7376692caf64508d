package io.sierra.client.internal.subscription;

import java.net.Socket;
import java.net.SocketException;
import java.util.concurrent.TimeUnit;

/**
 * How long a subscription waits for data before it fails over. A node that accepts connections but
 * keeps timing out is slow instead of frozen, so the timeout then grows until the replies arrive.
 */
final class ReadTimeout {
    private static final int MIN_MILLIS = 3 * SubscriptionConnection.HEARTBEAT_MILLIS;
    private static final int MAX_MILLIS = 16 * MIN_MILLIS;
    private static final long HALF_LIFE_NANOS = TimeUnit.SECONDS.toNanos(30);

    private int millis = MIN_MILLIS;
    private long changedNanos;
    private int leftOut;

    int millis() {
        return millis;
    }

    /** Doubles the timeout, unless leaving out one more unavailable partition may be the remedy. */
    void onExpired(int unavailablePartitions) {
        if (unavailablePartitions <= leftOut) {
            millis = Math.min(2 * millis, MAX_MILLIS);
            changedNanos = System.nanoTime();
        }
        leftOut = unavailablePartitions;
    }

    /** Shortens the timeout again while data arrives. */
    void onData(Socket socket) throws SocketException {
        if (millis > MIN_MILLIS && System.nanoTime() - changedNanos > HALF_LIFE_NANOS) {
            millis /= 2;
            changedNanos = System.nanoTime();
            socket.setSoTimeout(millis);
        }
    }
}
