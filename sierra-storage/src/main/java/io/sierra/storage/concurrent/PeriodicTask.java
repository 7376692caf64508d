package io.sierra.storage.concurrent;

import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Repeats background work on a dedicated daemon thread, so that a task that hangs delays no other
 * task. The thread is never interrupted, because an interrupt would close the store's files.
 */
public final class PeriodicTask {
    /** Caps {@link #throttle} after a step that a stalled disk or node has prolonged. */
    private static final long MAX_THROTTLE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);

    private final Duration interval;
    private final CountDownLatch stopRequested = new CountDownLatch(1);
    private final Semaphore wakeUps = new Semaphore(0);
    private final Queue<CompletableFuture<Void>> idleWaiters = new ConcurrentLinkedQueue<>();
    private final Thread thread;
    private long busySinceNanos = System.nanoTime();

    /** Creates a task that pauses for {@code interval} after every step. */
    public PeriodicTask(String threadName, Duration interval, Runnable step) {
        this(
                threadName,
                interval,
                () -> {
                    step.run();
                    return false;
                },
                () -> {});
    }

    /**
     * Creates a task whose steps can report a backlog.
     *
     * @param step returns true if more work is ready; the task then pauses as in {@link #throttle}
     *     instead of for {@code interval}
     * @param finalStep runs on the task's thread after the last step
     */
    public PeriodicTask(
            String threadName, Duration interval, BooleanSupplier step, Runnable finalStep) {
        this.interval = interval;
        this.thread =
                Thread.ofPlatform().daemon().name(threadName).unstarted(() -> run(step, finalStep));
    }

    /** Starts the thread, which runs the first step immediately. Call at most once. */
    public void start() {
        thread.start();
    }

    private void run(BooleanSupplier step, Runnable finalStep) {
        boolean isRunning = true;
        while (isRunning) {
            int earlierWaiters = idleWaiters.size();
            boolean hasMore = step.getAsBoolean();
            for (int i = 0; !hasMore && i < earlierWaiters; i++) {
                idleWaiters.remove().complete(null);
            }
            isRunning = hasMore ? throttle() : awaitNextStep();
        }
        finalStep.run();
    }

    private boolean awaitNextStep() {
        try {
            var _ = wakeUps.tryAcquire(interval.toNanos(), TimeUnit.NANOSECONDS);
            return !isStopped();
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return false;
        } finally {
            busySinceNanos = System.nanoTime();
        }
    }

    /** Ends the current or the next interval between two steps early. Any thread. */
    public void wake() {
        if (wakeUps.availablePermits() == 0) {
            wakeUps.release();
        }
    }

    /**
     * Wakes the task. The result completes when a step that starts after this call reports no
     * backlog, and never if the task stops first. Any thread.
     */
    public CompletableFuture<Void> runUntilIdle() {
        CompletableFuture<Void> idle = new CompletableFuture<>();
        idleWaiters.add(idle);
        wake();
        return idle;
    }

    /** Sleeps as long as the task has just worked; returns false if the task must stop. */
    public boolean throttle() {
        return sleep(
                Duration.ofNanos(Math.min(System.nanoTime() - busySinceNanos, MAX_THROTTLE_NANOS)));
    }

    /** Pauses the task; returns false, early, if the task must stop. Call only from a step. */
    public boolean sleep(Duration duration) {
        try {
            return !stopRequested.await(duration.toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return false;
        } finally {
            busySinceNanos = System.nanoTime();
        }
    }

    public boolean isStopped() {
        return stopRequested.getCount() == 0;
    }

    /**
     * Asks the task to stop and waits up to five seconds for its thread, if that was started.
     *
     * @return false if the wait timed out
     */
    public boolean stop() {
        stopRequested.countDown();
        wakeUps.release();
        try {
            return !thread.isAlive() || thread.join(STOP_TIMEOUT);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return true;
        }
    }
}
