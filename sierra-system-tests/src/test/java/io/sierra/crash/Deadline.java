package io.sierra.crash;

import java.lang.management.ManagementFactory;
import java.util.concurrent.TimeUnit;

/**
 * End of a wait for something that has to happen. It moves while the machine is overloaded, where
 * being late says nothing about the server. For one thread.
 */
final class Deadline {
    /** Threads that wait for each processor under the load of a scenario alone. */
    private static final int USUAL_LOAD = 4;

    private static final double MAX_FACTOR = 10;

    private final long begin = System.nanoTime();
    private final int seconds;
    private double factor = 1;

    /** Begins a wait, which takes this long on a machine that has nothing else to do. */
    Deadline(int seconds) {
        this.seconds = seconds;
    }

    long waitedMillis() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin);
    }

    boolean isOver() {
        if (waitedMillis() < TimeUnit.SECONDS.toMillis(1)) {
            return false; // most waits are short, and the load is read from a file
        }
        double load = ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage();
        int usual = USUAL_LOAD * Runtime.getRuntime().availableProcessors();
        factor = Math.clamp(load / usual, factor, MAX_FACTOR);
        return waitedMillis() >= factor * TimeUnit.SECONDS.toMillis(seconds);
    }
}
