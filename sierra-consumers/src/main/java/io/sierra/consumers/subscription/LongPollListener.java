package io.sierra.consumers.subscription;

import io.sierra.protocol.reply.Failure;
import io.sierra.storage.read.EventView;
import java.util.function.IntToLongFunction;

/**
 * Receives the events that a {@link LongPoll} finds. Calls come from one thread at a time; exactly
 * one of {@link #onComplete}, {@link #onFailure} and {@link #onCancelled} comes, and is the last.
 */
public interface LongPollListener {
    /**
     * Receives an event, which is valid only during the call. The events of a stream or partition
     * arrive consecutively and in order.
     *
     * @param index position of the stream or partition in the command; never decreases
     * @return true to accept the event; false to end the poll before it. The first must be accepted
     */
    boolean onEvent(int index, EventView event);

    /** Called after each accepted event; returns true to skip to the next stream or partition. */
    default boolean isLimitReachedFor(int index) {
        return false;
    }

    /**
     * Called when the poll completes, possibly without events.
     *
     * @param next maps the index of each stream or partition in the command to the version or
     *     sequence at which to continue; valid only during the call
     */
    void onComplete(IntToLongFunction next);

    /** Called at most once, when the poll has found no events and begins to wait. */
    default void onWaiting() {}

    /** Called when the poll fails. Events received earlier must be discarded. */
    void onFailure(Failure failure);

    /** Called when the poll is cancelled. Events received earlier must be discarded. */
    void onCancelled();
}
