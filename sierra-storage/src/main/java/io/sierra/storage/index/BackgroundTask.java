package io.sierra.storage.index;

import io.sierra.storage.concurrent.Published;
import io.sierra.storage.io.MappedPages;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Work of one bucket on a shared executor, one piece at a time so that other buckets have their
 * turn. A failure is logged once and the work tried again, after longer and longer waits.
 */
public final class BackgroundTask implements AutoCloseable {
    /** One piece of work. */
    public interface Step {
        /** Returns whether there may be more to do. */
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

    /**
     * Creates a task that is not requested yet.
     *
     * @param name for messages
     * @param options say how long to wait after failures
     */
    public BackgroundTask(
            String name, BackgroundExecutor executor, IndexOptions options, Step step) {
        this.name = name;
        this.executor = executor;
        this.options = options;
        this.step = step;
        this.retryMillis = options.firstRetryMillis();
    }

    /**
     * Requests a run soon, or at the end of a wait that has begun: after a failure, or of {@link
     * #requestAfter}.
     */
    public void request() {
        schedule(0);
    }

    /** Requests a run after this delay, or earlier if that was requested already. */
    public void requestAfter(long delayMillis) {
        schedule(delayMillis);
    }

    /** Last failure, null once the work has succeeded. */
    public @Nullable String lastError() {
        return lastError;
    }

    /** Whether the task is to end. */
    public boolean isClosed() {
        return closed;
    }

    /** Starts no more work; the result of the current piece does not matter. */
    public void stop() {
        closed = true;
    }

    /** Starts no more work, and waits for the current piece. */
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

    /** Does all remaining work in this thread, up to the first failure, and starts no more. */
    void finish() {
        if (closed) return;
        close();
        try {
            boolean more = true;
            while (more) more = MappedPages.read(step::run);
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
            boolean more = MappedPages.read(step::run);
            onSuccess();
            if (more) schedule(0);
        } catch (IOException e) {
            if (!closed) onFailure(e);
        } catch (RuntimeException | Error e) { // an Error too: a lack of memory may pass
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
