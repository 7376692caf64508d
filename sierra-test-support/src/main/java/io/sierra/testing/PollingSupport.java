package io.sierra.testing;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Support for loops that poll for the progress of another thread. */
public final class PollingSupport {
    private static final long INTERVAL_NANOS = TimeUnit.MICROSECONDS.toNanos(250);

    private PollingSupport() {}

    /** Pauses between two polls. A spinning loop would take the processor from the other thread. */
    public static void pause() {
        LockSupport.parkNanos(INTERVAL_NANOS);
    }
}
