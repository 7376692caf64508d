package io.sierra.client;

import java.time.Duration;

/** Follows events until it is closed, even if connections are lost. Thread-safe. */
public abstract class Subscription implements AutoCloseable {
    Subscription() {}

    /** What a subscription does. */
    public enum Status {
        /** It handles events, or waits for new ones. */
        RUNNING,
        /** Something keeps it from handling events; it goes on by itself. */
        WAITING,
        /** It handles no more events. */
        ENDED
    }

    /**
     * What a subscription does, and why.
     *
     * @param reason what it waits for, or why it has ended; empty if it runs
     */
    public record State(Status status, String reason) {}

    /** What it does now, for health checks. */
    public abstract State state();

    /** Positions from which to continue later: all events before them have been handled. */
    public abstract Positions positions();

    /**
     * Waits until an event has been handled, or skipped because it was not selected. For a {@link
     * Processor} any of its instances may do that; an event that it has parked counts as handled.
     *
     * @return false if this took too long
     */
    public abstract boolean awaitPast(Appended appended, Duration patience);

    /** Waits for the end; throws the exception with which the handler failed. */
    public abstract void join();

    /** Ends the subscription after the current events; {@link #join} waits for that. */
    @Override
    public abstract void close();
}
