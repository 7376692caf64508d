package io.sierra.cluster.subscription;

import io.sierra.protocol.reply.Failure;
import io.sierra.storage.read.EventView;
import java.util.function.IntToLongFunction;

/**
 * Receives the events that a {@link LongPoll} finds. Calls come from one thread at a time; exactly
 * one of {@link #onEnd}, {@link #onFailure} and {@link #onCancelled} comes, and is the last.
 */
public interface PollListener {
    /**
     * Takes an event, which is valid only during the call. Events of one stream or partition follow
     * each other, in their order.
     *
     * @param index of the stream or partition in the command; does not fall from call to call
     * @return whether it was taken; if not, the poll ends with the events before it, so the first
     *     one has to be
     */
    boolean onEvent(int index, EventView event);

    /**
     * Called when the events so far are all; there may be none.
     *
     * @param next for each stream or partition of the command, by its index, the version or
     *     sequence to go on at; valid only during the call
     */
    default void onEnd(IntToLongFunction next) {
        onEnd();
    }

    /**
     * @deprecated Override {@link #onEnd(IntToLongFunction)}, which calls this method by default.
     */
    @Deprecated
    default void onEnd() {}

    /** Called when the poll has failed; events that were taken before do not count. */
    void onFailure(Failure failure);

    /** Called when the poll was cancelled: events that were taken before are not wanted. */
    void onCancelled();
}
