package io.sierra.client;

import java.time.Duration;

/**
 * A handle to a running subscription, {@link Processor} or group of {@link Workers}. It reconnects
 * automatically, and runs until it is closed or fails. Thread-safe.
 */
public abstract class Subscription implements AutoCloseable {
    Subscription() {}

    /** The lifecycle status of a subscription. */
    public enum Status {
        /** Handling events, or waiting for new events. */
        RUNNING,
        /**
         * Temporarily blocked, for example by a lost connection, or a processor that is behind has
         * made no progress for 30 seconds. Resumes automatically.
         */
        WAITING,
        /** Closed or failed. No more events are handled. */
        ENDED
    }

    /**
     * The status of a subscription and its cause.
     *
     * @param reason what the subscription waits for, or why it ended. Empty while it is running,
     *     unless a processor has skipped expired events
     */
    public record State(Status status, String reason) {}

    /** Returns the current state, for example for a health check. */
    public abstract State state();

    /** Returns a checkpoint to resume from. All events before it have been handled. */
    public abstract Positions positions();

    /**
     * Waits until the last event of an append has been handled or filtered out. For a {@link
     * Processor}, any instance may handle the event. An event that a trim hides from the
     * subscription counts as handled.
     *
     * @return false if the wait timed out or was interrupted, if the subscription ended first, if
     *     the stream is {@linkplain ParkedEvents parked} at or before the event, or if the store
     *     has {@linkplain DivergedException diverged} from the subscription
     */
    public abstract boolean awaitPast(Appended appended, Duration timeout);

    /**
     * Like {@link #awaitPast(Appended, Duration)}, for the outcome of a command. If the command
     * stored nothing, waits for the last event of its stream at that time, and of each other stream
     * that a {@link Boundary} has read for the decision.
     */
    public boolean awaitPast(Positioned outcome, Duration timeout) {
        long start = System.nanoTime();
        if (!outcome.position().map(last -> awaitPast(last, timeout)).orElse(true)) {
            return false;
        }
        return outcome.otherReads().stream()
                .filter(read -> canPass(read.stream()))
                .allMatch(read -> awaitPast(read, timeout.minusNanos(System.nanoTime() - start)));
    }

    /** Returns false if this subscription follows a single stream other than the given one. */
    abstract boolean canPass(String stream);

    /**
     * Returns true once the instances of a {@link Processor} have handled or parked all events that
     * were stored when this instance started, or when the projection was last {@linkplain
     * Processor#rebuild(javax.sql.DataSource, Processor.SqlCleaner) rebuilt}. Later lag does not
     * change the result, so it suits a readiness check. Does not block, and is updated once a
     * second.
     *
     * @return false also if the processor has ended
     * @throws UnsupportedOperationException if this subscription is not a processor
     */
    public abstract boolean hasCaughtUp();

    /** Waits until the subscription ends, and rethrows the failure that ended it, if any. */
    public abstract void join();

    /** Stops the subscription once the running handlers return. Use {@link #join} to wait. */
    @Override
    public abstract void close();
}
