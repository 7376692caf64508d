package io.sierra.storage.index;

import io.sierra.storage.concurrent.Published;
import io.sierra.storage.io.MappedPageGuard;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Background work of one bucket, run in steps on a shared executor so that buckets take turns. A
 * failure is logged once, and the step is retried with exponential backoff.
 */
public final class BackgroundTask implements AutoCloseable {
    /** One step of a background task. */
    public interface Step {
        /** Runs the step; returns true if more work may remain. */
        boolean run() throws IOException;
    }

    private static final Logger log = LoggerFactory.getLogger(BackgroundTask.class);

    private final String name;
    private final BackgroundExecutor executor;
    private final IndexOptions options;
    private final Step step;
    private final AtomicBoolean scheduled = new AtomicBoolean();
    private final ReentrantLock running = new ReentrantLock();
    private long retryMillis;
    @Published private volatile @Nullable String lastError;
    @Published private volatile boolean closed;

    /** Creates an idle task; {@code name} is for messages, {@code options} set the backoff. */
    public BackgroundTask(
            String name, BackgroundExecutor executor, IndexOptions options, Step step) {
        this.name = name;
        this.executor = executor;
        this.options = options;
        this.step = step;
        this.retryMillis = options.firstRetryMillis();
    }

    /** Schedules the task to run now, unless a retry or a delayed run is already scheduled. */
    public void schedule() {
        schedule(0);
    }

    /** Schedules the task to run after a delay, unless a run is already scheduled. */
    public void scheduleAfter(long delayMillis) {
        schedule(delayMillis);
    }

    /** Returns the message of the last failure, or null if the last step succeeded. */
    public @Nullable String lastError() {
        return lastError;
    }

    /** Returns true once the task has been stopped or closed. */
    public boolean isClosed() {
        return closed;
    }

    /** Prevents further steps, without waiting for the running step, whose result is ignored. */
    public void stop() {
        closed = true;
    }

    /** Prevents further steps, and waits for the running step to finish. */
    @Override
    public void close() {
        stop();
        running.lock();
        try {
            scheduled.set(true);
        } finally {
            running.unlock();
        }
    }

    /** Closes the task and runs its remaining steps on this thread, up to the first failure. */
    void finish() {
        if (closed) return;
        close();
        try {
            boolean more = true;
            while (more) more = MappedPageGuard.read(step::run);
        } catch (IOException | RuntimeException | Error e) {
            log.warn("{} failed and will be retried at the next startup: {}", name, e.toString());
        }
    }

    private void schedule(long delayMillis) {
        if (!closed && scheduled.compareAndSet(false, true)) {
            executor.schedule(this::run, delayMillis);
        }
    }

    private void run() {
        running.lock();
        try {
            scheduled.set(false);
            if (!closed) runStep();
        } finally {
            running.unlock();
        }
    }

    private void runStep() {
        try {
            boolean more = MappedPageGuard.read(step::run);
            onSuccess();
            if (more) schedule(0);
        } catch (IOException e) {
            if (!closed) onFailure(e);
        } catch (RuntimeException
                | Error e) { // Errors are retried too, because an OutOfMemoryError may be
            // transient.
            log.error("{} failed unexpectedly", name, e);
            if (!closed) onFailure(e);
        }
    }

    private void onSuccess() {
        if (lastError != null) log.info("{} succeeded after an earlier failure", name);
        lastError = null;
        retryMillis = options.firstRetryMillis();
    }

    private void onFailure(Throwable failure) {
        if (lastError == null) {
            log.warn("{} failed and will be retried: {}", name, failure.toString());
        }
        lastError =
                name + ": " + Objects.requireNonNullElse(failure.getMessage(), failure.toString());
        schedule(retryMillis);
        retryMillis = Math.min(Math.max(1, retryMillis * 2), options.lastRetryMillis());
    }
}
