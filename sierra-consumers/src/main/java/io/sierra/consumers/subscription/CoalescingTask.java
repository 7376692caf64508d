package io.sierra.consumers.subscription;

import io.sierra.storage.read.ReaderPoolGuard;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReference;

/**
 * A task that any thread may signal and that runs on one thread at a time. Signals coalesce: any
 * number of them while the task is queued or running cause one further run.
 *
 * <p>A run sees all writes made before {@link #signal} and by earlier runs, so subclasses need no
 * lock for their state.
 */
abstract class CoalescingTask implements Runnable {
    private enum State {
        IDLE,
        QUEUED,
        RUNNING,
        RUNNING_AND_SIGNALLED
    }

    private final Executor executor;
    private final Executor archiveThreads;
    private final AtomicReference<State> state = new AtomicReference<>(State.IDLE);

    /** Whether the current or queued run uses {@link #archiveThreads}. */
    private boolean isInArchive;

    /** Whether the next run must use {@link #archiveThreads}. */
    private boolean needsArchive;

    CoalescingTask(Executor executor) {
        this(executor, executor);
    }

    /** Creates a task whose {@link #read} moves to {@code archiveThreads} for cold storage. */
    CoalescingTask(Executor executor, Executor archiveThreads) {
        this.executor = executor;
        this.archiveThreads = archiveThreads;
    }

    /** A read of the log that can resume where it was interrupted. */
    protected interface ResumableRead {
        void resume() throws IOException;
    }

    /** Runs a read for {@link #work}; moves to a cold storage thread if the read needs one. */
    protected final void read(ResumableRead reading) throws IOException {
        if (isInArchive) {
            reading.resume();
            return;
        }
        try {
            ReaderPoolGuard.callWithoutColdStorage(() -> {
                reading.resume();
                return null;
            });
        } catch (ReaderPoolGuard.InArchiveException _) {
            needsArchive = true;
            signal();
        }
    }

    /** Does a bounded amount of work, and calls {@link #signal} if more remains. */
    protected abstract void work();

    /** Ensures that {@link #work} starts at least once after this call. Never blocks. */
    final void signal() {
        while (true) {
            switch (state.get()) {
                case QUEUED, RUNNING_AND_SIGNALLED -> {
                    return;
                }
                case IDLE -> {
                    if (state.compareAndSet(State.IDLE, State.QUEUED)) {
                        enqueue();
                        return;
                    }
                }
                case RUNNING -> {
                    if (state.compareAndSet(State.RUNNING, State.RUNNING_AND_SIGNALLED)) {
                        return;
                    }
                }
            }
        }
    }

    @Override
    public final void run() {
        state.set(State.RUNNING);
        try {
            work();
        } finally {
            leave();
        }
    }

    /**
     * Claims the task for the calling thread if it is idle; returns true on success. The caller
     * then sees the writes of earlier runs, and must call {@link #leave}.
     */
    protected final boolean tryEnter() {
        return state.compareAndSet(State.IDLE, State.RUNNING);
    }

    /** Releases the task, and schedules another run if it was signalled meanwhile. */
    protected final void leave() {
        if (!state.compareAndSet(State.RUNNING, State.IDLE)) {
            state.set(State.QUEUED);
            enqueue();
        }
    }

    private void enqueue() {
        isInArchive = needsArchive;
        needsArchive = false;
        try {
            (isInArchive ? archiveThreads : executor).execute(this);
        } catch (RejectedExecutionException _) {
            // The executor has shut down, which ends all subscriptions, so do not retry.
            state.set(State.RUNNING_AND_SIGNALLED);
        }
    }
}
