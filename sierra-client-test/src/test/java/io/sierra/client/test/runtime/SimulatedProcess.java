package io.sierra.client.test.runtime;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.function.Executable;

/** A group of threads that pause and crash together. A thread inherits its parent's process. */
public final class SimulatedProcess {
    /** The delay of the data that this process receives from the network. */
    public long latencyMillis;

    /**
     * The shortest timeout of a sleep or of a wait for a future. A higher value makes polling loops
     * cheaper.
     */
    public long minTimeoutMillis;

    /** The probability that a file or database operation fails, before or after its effect. */
    public double storageFailureRate;

    /** Another thread may run before one in this many acquisitions of a free lock. */
    public int locksPerSwitch = 1;

    /** Receives the log messages instead of the JDK's logger. */
    public @Nullable BiConsumer<System.Logger.Level, String> log;

    final long clockOffsetNanos;
    final List<SimulatedSocket> sockets = new ArrayList<>();
    long pausedUntilNanos;

    public SimulatedProcess(long clockOffsetNanos) {
        this.clockOffsetNanos = clockOffsetNanos;
    }

    /** Starts a thread, whose failure ends the run. */
    public void start(Executable body) {
        Scheduler.current().start(this, body);
    }

    /** Stops all threads for a while, like {@code SIGSTOP}. */
    public void pause(long millis) {
        pausedUntilNanos =
                Math.max(
                        pausedUntilNanos,
                        Scheduler.nowNanos() + TimeUnit.MILLISECONDS.toNanos(millis));
    }

    public boolean isPaused() {
        return Scheduler.nowNanos() < pausedUntilNanos;
    }

    /** Stops all threads forever, like {@code SIGKILL}. */
    public void crash() {
        pausedUntilNanos = Scheduler.FOREVER;
        disconnect();
    }

    /** Breaks all network connections. Requests that were sent still take effect. */
    public void disconnect() {
        sockets.forEach(SimulatedSocket::close);
        sockets.clear();
    }

    long lengthen(long timeoutNanos) {
        return Math.max(timeoutNanos, TimeUnit.MILLISECONDS.toNanos(minTimeoutMillis));
    }

    public boolean storageFails() {
        return Scheduler.random().nextDouble() < storageFailureRate;
    }

    boolean switchesAtLock() {
        return locksPerSwitch == 1 || Scheduler.random().nextInt(locksPerSwitch) == 0;
    }
}
