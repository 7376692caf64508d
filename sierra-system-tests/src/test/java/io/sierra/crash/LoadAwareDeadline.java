package io.sierra.crash;

import java.lang.management.ManagementFactory;
import java.util.concurrent.TimeUnit;

/**
 * A timeout that is extended while the machine is overloaded, because a delay is then not the
 * server's fault. Not thread-safe.
 */
final class LoadAwareDeadline {
    /** Load average per processor that a scenario causes on an otherwise idle machine. */
    private static final int USUAL_LOAD = 4;

    private static final double MAX_FACTOR = 10;

    private final long begin = System.nanoTime();
    private final int seconds;
    private double factor = 1;

    /** Starts a timeout that lasts {@code seconds} if the machine is not overloaded. */
    LoadAwareDeadline(int seconds) {
        this.seconds = seconds;
    }

    long waitedMillis() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin);
    }

    boolean isExpired() {
        if (waitedMillis() < TimeUnit.SECONDS.toMillis(1)) {
            return false; // most waits are short, and reading the load average costs file I/O
        }
        double load = ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage();
        int usual = USUAL_LOAD * Runtime.getRuntime().availableProcessors();
        factor = Math.clamp(load / usual, factor, MAX_FACTOR);
        return waitedMillis() >= factor * TimeUnit.SECONDS.toMillis(seconds);
    }
}
