package io.sierra.consumers.subscription;

/**
 * A handle with which to start, end or cancel one long poll: a read that waits for new events on
 * the subscription threads. Thread-safe.
 */
public interface LongPollHandle {
    /** Starts the poll. Call only once. */
    void start();

    /** Stops waiting, so that the poll completes with the available events, if any. */
    void endWait();

    /** Cancels the poll; returns false if it has completed or is completing. */
    boolean cancel();

    /** Returns the approximate memory use of the poll. */
    long heldBytes();
}
