package io.sierra.server.retention;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A thread that repeats background work. It is never interrupted: that would close files. */
final class Worker {
    private static final Logger LOG = LoggerFactory.getLogger(Worker.class);

    /** Longest rest after a piece of work, for when the disk or another node has stalled. */
    private static final long MAX_REST_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    /** Failures in a row that get no warning: a change of leaders causes a few. */
    private static final int QUIET_FAILURES = 10;

    private static final Duration FAREWELL = Duration.ofSeconds(5);

    private final Duration pause;
    private final CountDownLatch closed = new CountDownLatch(1);
    private final Thread thread;
    private long workingSinceNanos = System.nanoTime();
    private long failures;

    /**
     * Prepares the thread.
     *
     * @param pause after a step that leaves nothing to do, or fails
     * @param last step before the thread ends
     */
    Worker(String name, Duration pause, Failures.Step step, Failures.Step last) {
        this.pause = pause;
        this.thread = Thread.ofPlatform().daemon().name(name).unstarted(() -> run(step, last));
    }

    void start() {
        thread.start();
    }

    private void run(Failures.Step step, Failures.Step last) {
        boolean goesOn = true;
        while (goesOn) {
            goesOn = attempt(step) ? rest() : await(pause.toNanos());
        }
        var _ = attempt(last);
    }

    private boolean attempt(Failures.Step step) {
        try {
            boolean hasMore = step.run();
            if (failures > QUIET_FAILURES) {
                LOG.info("retention has resumed");
            }
            failures = 0;
            return hasMore;
        } catch (IOException | RetentionException | RuntimeException e) {
            if (failures++ == QUIET_FAILURES) {
                LOG.warn(
                        "retention is paused after repeated errors, will retry: {}",
                        e instanceof RuntimeException ? e.toString() : e.getMessage());
            }
            LOG.debug("a retention step failed in thread {}", thread.getName(), e);
            return false;
        }
    }

    /** Rests for as long as it has worked, on its own thread. Returns false once it is closed. */
    boolean rest() {
        return await(Math.min(System.nanoTime() - workingSinceNanos, MAX_REST_NANOS));
    }

    private boolean await(long nanos) {
        try {
            return !closed.await(nanos, TimeUnit.NANOSECONDS);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return false;
        } finally {
            workingSinceNanos = System.nanoTime();
        }
    }

    /** Ends the thread; the store is closed next. */
    void close() {
        closed.countDown();
        try {
            var _ = thread.join(FAREWELL);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }
}
