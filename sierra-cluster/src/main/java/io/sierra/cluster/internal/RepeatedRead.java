package io.sierra.cluster.internal;

import io.sierra.protocol.reply.Failure;
import io.sierra.storage.read.EventReader;
import java.io.IOException;

/**
 * A read of any partitions that is attempted again after each commit, until it has a result. Calls
 * come from one thread at a time; exactly one of {@link #onEnd}, {@link #onFailure} and {@link
 * #onCancelled} comes, and is the last.
 */
public interface RepeatedRead {
    /** The outcome of an attempt, which determines when the next attempt starts. */
    enum Outcome {
        /** The read has its result. */
        DONE,
        /** The read has more work, and only yields the thread. */
        UNFINISHED,
        /** The read waits for a commit, for the end of the wait, or for its {@code resume}. */
        WAITING,
        /** The read waits for a condition that has no notification, such as an election. */
        RETRY_SOON
    }

    /**
     * Does a bounded amount of work. An attempt that reaches cold storage is aborted with an
     * exception and repeated on another thread, so an attempt must not record partial progress.
     *
     * @param mayWait false if the read must not wait for new events
     * @param resume causes another attempt; may be called later, on any thread
     */
    Outcome attempt(EventReader reader, boolean mayWait, Runnable resume) throws IOException;

    /** Returns the approximate memory use while waiting. Thread-safe. */
    long waitingBytes();

    /** Called at most once, when the read begins to wait for events. */
    void onWaiting();

    /** Called after the attempt that returned {@link Outcome#DONE}. */
    void onEnd();

    void onFailure(Failure failure);

    void onCancelled();
}
