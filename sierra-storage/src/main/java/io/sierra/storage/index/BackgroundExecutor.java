package io.sierra.storage.index;

/** Runs the background tasks of all buckets, never on the submitting thread. */
@FunctionalInterface
public interface BackgroundExecutor {

    /** Runs a task once, after at least {@code delayMillis}. A closed executor drops the task. */
    void schedule(Runnable task, long delayMillis);

    /** Returns true if another task is due and is queued behind the running task. */
    default boolean hasWaitingTask() {
        return false;
    }
}
