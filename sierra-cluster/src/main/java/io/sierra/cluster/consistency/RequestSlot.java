package io.sierra.cluster.consistency;

import java.util.concurrent.TimeUnit;

/**
 * Allows one request in flight at a time, so that the reads that arrive meanwhile share the next.
 */
final class RequestSlot {
    /** Time after which an unanswered request counts as lost. A late response is still valid. */
    static final long LOST_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

    private static final long NONE = 0;

    private long number = NONE;
    private long sentNanos;

    boolean isFree(long nowNanos) {
        return number == NONE || nowNanos - sentNanos >= LOST_NANOS;
    }

    void onSent(long sentNumber, long nowNanos) {
        number = sentNumber;
        sentNanos = nowNanos;
    }

    void onAnswered(long answeredNumber) {
        if (answeredNumber == number) {
            free();
        }
    }

    void free() {
        number = NONE;
    }
}
