package io.sierra.tools.store;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Limits reads to {@code bytesPerSecond}, unless that is {@link #UNLIMITED}. */
record ReadThrottle(long bytesPerSecond) {
    static final long UNLIMITED = 0;

    /** Sleeps until the average rate of {@code readBytes} over {@code seconds} meets the limit. */
    void await(long readBytes, double seconds) {
        if (bytesPerSecond != UNLIMITED) {
            double secondsAhead = (double) readBytes / bytesPerSecond - seconds;
            LockSupport.parkNanos((long) (secondsAhead * TimeUnit.SECONDS.toNanos(1)));
        }
    }
}
