package io.sierra.cluster.subscription;

import io.sierra.protocol.reply.Failure;
import io.sierra.storage.read.EventView;

/**
 * Receives the events of a {@link Subscription}. Calls come from one thread at a time, never two at
 * once.
 */
public interface Subscriber {
    /**
     * Whether it can take something now. After it has returned false it calls {@link
     * Subscription#resume} as soon as it can.
     */
    boolean isReady();

    /**
     * Takes an event, which is valid only during the call.
     *
     * @param cursor 0 for the subscription's first event, then one more for each
     * @return whether it wants more before {@link #flush}
     */
    boolean onEvent(long cursor, EventView event);

    /**
     * Whether it takes another event of those that the window allows. It may refuse only while an
     * event is not acknowledged: the next acknowledgement makes the subscription ask again.
     */
    default boolean hasRoomInWindow() {
        return true;
    }

    /** Called at the end of what is confirmed; only if that was asked for. */
    void onCaughtUp(Positions positions);

    /** Called when nothing was sent for a while; only if that was asked for. */
    void onHeartbeat(Positions positions);

    /**
     * Whether its subscription goes on with the other partitions while one cannot be read, and
     * tries that one again. Otherwise it ends. The positions have to be known from the start.
     */
    default boolean outlivesFailedPartitions() {
        return false;
    }

    /** Takes the reason why the subscription has ended; only {@link #flush} follows. */
    void onFailure(Failure failure);

    /** Sends the events taken; nothing follows for the moment. Called often, also for nothing. */
    void flush();
}
