package io.sierra.cluster.subscription;

import io.sierra.storage.read.SharedThreads;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Task that any thread may request and one thread at a time runs. However often it is requested
 * while it waits or runs, it runs once more afterwards, not more often.
 *
 * <p>A run sees what callers wrote before {@link #signal}, and what earlier runs wrote, so the
 * state of a subclass needs no lock.
 */
abstract class SerialTask implements Runnable {
    private enum State {
        IDLE,
        QUEUED,
        RUNNING,
        RUNNING_AND_SIGNALLED
    }

    private final Executor executor;
    private final Executor archiveThreads;
    private final AtomicReference<State> state = new AtomicReference<>(State.IDLE);

    /** Whether the run that is under way or due is on one of {@link #archiveThreads}. */
    private boolean isInArchive;

    /** Whether the next run has to be. */
    private boolean needsArchive;

    SerialTask(Executor executor) {
        this(executor, executor);
    }

    /** A task whose {@link #read} may go on in other threads. */
    SerialTask(Executor executor, Executor archiveThreads) {
        this.executor = executor;
        this.archiveThreads = archiveThreads;
    }

    /** Reading of the log that can go on wherever it has stopped. */
    protected interface Reading {
        void goOn() throws IOException;
    }

    /** Reads within {@link #work}. If it comes to the archive, another run follows there. */
    protected final void read(Reading reading) throws IOException {
        if (isInArchive) {
            reading.goOn();
            return;
        }
        try {
            SharedThreads.call(() -> {
                reading.goOn();
                return null;
            });
        } catch (SharedThreads.InArchiveException _) {
            needsArchive = true;
            signal();
        }
    }

    /** Does the work; bounded, so that others get their turn: it may signal itself to go on. */
    protected abstract void work();

    /** Makes {@link #work} begin once more after this call. Never blocks. */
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
     * Takes the place of the one thread, if no run is under way or due. A thread that was let in
     * sees what earlier runs wrote, and calls {@link #leave} in the end.
     */
    protected final boolean tryEnter() {
        return state.compareAndSet(State.IDLE, State.RUNNING);
    }

    /** Leaves work that was requested meanwhile to a thread of the executor. */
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
            // The threads have ended, and with them every subscription: no retry is needed.
            state.set(State.RUNNING_AND_SIGNALLED);
        }
    }
}
