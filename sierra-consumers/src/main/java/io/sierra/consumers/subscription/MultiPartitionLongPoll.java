package io.sierra.consumers.subscription;

import io.sierra.cluster.remote.NodeReader;
import io.sierra.protocol.reply.Failure;
import java.io.IOException;

/**
 * A blocking read over any number of partitions, such as a poll of the feed, that is attempted
 * again after each commit until it has a result. Calls come from one thread at a time. The last
 * call is exactly one of {@link #onComplete}, {@link #onFailure} and {@link #onCancelled}.
 */
public interface MultiPartitionLongPoll {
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
    Outcome tryRead(NodeReader reader, boolean mayWait, Runnable resume) throws IOException;

    /** Returns the approximate memory use while waiting. Thread-safe. */
    long heldBytesWhileWaiting();

    /** Called at most once, when the read begins to wait for events. */
    void onWaiting();

    /** Called after the attempt that returned {@link Outcome#DONE}. */
    void onComplete();

    void onFailure(Failure failure);

    void onCancelled();
}
