package io.sierra.testing;

import java.lang.management.ManagementFactory;
import java.util.concurrent.TimeUnit;

/**
 * A timeout that is extended while the machine is overloaded, because a delay is then not the
 * server's fault. Not thread-safe.
 */
public final class LoadAwareDeadline {
    /** Load average per processor that a test causes on an otherwise idle machine. */
    private static final int USUAL_LOAD = 4;

    private static final double MAX_FACTOR = 10;

    private final long begin = System.nanoTime();
    private final int seconds;
    private double factor = 1;

    /** Starts a timeout that lasts {@code seconds} if the machine is not overloaded. */
    public LoadAwareDeadline(int seconds) {
        this.seconds = seconds;
    }

    public long waitedMillis() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin);
    }

    public boolean isExpired() {
        if (waitedMillis() < TimeUnit.SECONDS.toMillis(1)) {
            return false; // most waits are short, and reading the load average costs file I/O
        }
        double load = ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage();
        int usual = USUAL_LOAD * Runtime.getRuntime().availableProcessors();
        factor = Math.min(Math.max(load / usual, factor), MAX_FACTOR);
        return waitedMillis() >= factor * TimeUnit.SECONDS.toMillis(seconds);
    }
}
