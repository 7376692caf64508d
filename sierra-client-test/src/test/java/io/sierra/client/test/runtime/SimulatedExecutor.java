package io.sierra.client.test.runtime;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Delayed;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;

/**
 * Replaces the JDK's thread pools. The future of a scheduled task only serves to cancel the task.
 */
public final class SimulatedExecutor extends ScheduledThreadPoolExecutor {
    /** Periodic tasks run late, or idle timers would take most of a run's time. */
    private static final long MIN_PERIOD_MILLIS = 250;

    private final SimulatedProcess process = Scheduler.process();
    private final Queue<Job> jobs =
            new PriorityQueue<>(
                    Comparator.comparingLong(Job::dueNanos).thenComparingLong(Job::number));
    private long submitted;
    private int workers;

    private record Job(long dueNanos, long number, Runnable task) {}

    private static final class Timer extends CompletableFuture<Void>
            implements ScheduledFuture<Void> {
        private final long dueNanos;

        Timer(long dueNanos) {
            this.dueNanos = dueNanos;
        }

        @Override
        public long getDelay(TimeUnit unit) {
            return unit.convert(Duration.ofNanos(dueNanos - Scheduler.nowNanos()));
        }

        @Override
        public int compareTo(Delayed other) {
            return Long.compare(
                    getDelay(TimeUnit.NANOSECONDS), other.getDelay(TimeUnit.NANOSECONDS));
        }
    }

    SimulatedExecutor(int threads) {
        super(threads);
    }

    public SimulatedExecutor(int threads, ThreadFactory factory) {
        this(threads);
    }

    public SimulatedExecutor(
            int coreThreads,
            int threads,
            long keepAlive,
            TimeUnit unit,
            BlockingQueue<Runnable> queue,
            ThreadFactory factory) {
        this(threads);
    }

    @Override
    public void execute(Runnable task) {
        add(task, /* delayNanos= */ 0);
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
        Timer timer = new Timer(Scheduler.nowNanos() + unit.toNanos(delay));
        add(
                () -> {
                    if (timer.complete(null)) {
                        task.run();
                    }
                },
                unit.toNanos(delay));
        return timer;
    }

    @Override
    public ScheduledFuture<?> scheduleWithFixedDelay(
            Runnable task, long firstDelay, long delay, TimeUnit unit) {
        Runnable repeating =
                () -> {
                    task.run();
                    if (!isShutdown()) {
                        var _ = scheduleWithFixedDelay(task, delay, delay, unit);
                    }
                };
        return schedule(
                repeating,
                Math.max(MIN_PERIOD_MILLIS, unit.toMillis(firstDelay)),
                TimeUnit.MILLISECONDS);
    }

    private void add(Runnable task, long delayNanos) {
        if (isShutdown()) {
            throw new RejectedExecutionException("the executor is shut down");
        }
        jobs.add(new Job(Scheduler.nowNanos() + delayNanos, submitted++, task));
        if (workers < getCorePoolSize()) {
            workers++;
            process.start(this::work);
        }
    }

    private void work() {
        while (!jobs.isEmpty()) {
            Job first = jobs.element();
            if (!Scheduler.await(
                    () -> !first.equals(jobs.peek()), first.dueNanos() - Scheduler.nowNanos())) {
                try {
                    jobs.remove().task().run();
                } catch (RejectedExecutionException e) {
                    // The task has raced with a shutdown. Any other exception fails the run.
                }
            }
        }
        workers--;
    }

    boolean isIdle() {
        return workers == 0;
    }

    @Override
    public void shutdown() {
        jobs.removeIf(job -> job.dueNanos() > Scheduler.nowNanos());
        super.shutdown();
    }

    @Override
    public List<Runnable> shutdownNow() {
        jobs.clear();
        return super.shutdownNow();
    }
}
