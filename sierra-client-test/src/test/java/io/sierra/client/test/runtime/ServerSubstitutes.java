package io.sierra.client.test.runtime;

import io.netty.util.concurrent.DefaultThreadFactory;
import io.sierra.client.test.runtime.JdkSubstitutes.Replaces;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The replacements that a server's front end needs in addition to {@link JdkSubstitutes}. */
public final class ServerSubstitutes {
    private ServerSubstitutes() {}

    @Replaces(ThreadLocalRandom.class)
    public static long nextLong(ThreadLocalRandom random, long origin, long bound) {
        return Scheduler.random().nextLong(origin, bound);
    }

    @Replaces(Set.class)
    public static <T> Set<T> copyOf(Collection<T> elements) {
        return elements.isEmpty()
                ? Set.of()
                : Collections.unmodifiableSet(new LinkedHashSet<>(elements));
    }

    @Replaces(Thread.class)
    public static Thread startVirtualThread(Runnable task) {
        Thread thread = new Thread(task);
        JdkSubstitutes.start(thread);
        return thread;
    }

    @Replaces(Thread.class)
    public static void join(Thread thread) {
        Scheduler.await(() -> !JdkSubstitutes.isAlive(thread));
    }

    /** Omits the reader threads, which no command of a consumer uses. */
    @Replaces(DefaultThreadFactory.class)
    public static Thread newThread(DefaultThreadFactory factory, Runnable task) {
        return new Thread(() -> {});
    }

    /** Makes a run independent of the machine. */
    @Replaces(Runtime.class)
    public static int availableProcessors(Runtime runtime) {
        return 1;
    }

    @Replaces(Executors.class)
    public static ExecutorService newThreadPerTaskExecutor(ThreadFactory factory) {
        return new SimulatedExecutor(Integer.MAX_VALUE);
    }

    @Replaces(ExecutorService.class)
    public static boolean awaitTermination(ExecutorService executor, long timeout, TimeUnit unit) {
        return Scheduler.await(((SimulatedExecutor) executor)::isIdle, unit.toNanos(timeout));
    }

    @Replaces(Thread.class)
    public static boolean holdsLock(Object lock) {
        return Monitors.isHeld(lock);
    }

    @Replaces(BlockingQueue.class)
    public static <T> @Nullable T poll(BlockingQueue<T> queue, long timeout, TimeUnit unit) {
        Scheduler.await(
                () -> !queue.isEmpty(), Scheduler.process().lengthen(unit.toNanos(timeout)));
        return queue.poll();
    }

    @Replaces(Semaphore.class)
    public static boolean tryAcquire(Semaphore permits, long timeout, TimeUnit unit) {
        Scheduler.await(() -> permits.availablePermits() > 0, unit.toNanos(timeout));
        return permits.tryAcquire();
    }

    @Replaces(LoggerFactory.class)
    public static Logger getLogger(Class<?> type) {
        return new ServerLogger();
    }
}
