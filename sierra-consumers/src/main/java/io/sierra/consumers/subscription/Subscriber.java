package io.sierra.consumers.subscription;

import io.sierra.protocol.reply.Failure;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import java.io.IOException;

/** Receives the events of a {@link Subscription}. Calls never overlap. */
public interface Subscriber {
    /** Returns true if events can be accepted; after false, call {@link Subscription#resume}. */
    boolean isReady();

    /**
     * Receives an event, which is valid only during the call.
     *
     * @param cursor 0 for the subscription's first event, then incremented for each event
     * @return true if more events may follow before {@link #flush}
     */
    boolean onEvent(long cursor, EventView event);

    /**
     * Returns true to accept another event within the window. May return false only while an event
     * is unacknowledged, because the next acknowledgement is what resumes delivery.
     */
    default boolean hasWindowCapacity() {
        return true;
    }

    /**
     * Lets the subscriber pass one earlier event to {@code delivery}, which gives the event the
     * next cursor. Called between reads while the window is open.
     *
     * @param hasBacklog true if new events may be waiting
     * @return true if the call has made progress
     * @throws io.sierra.server.resp.CommandRejectedException at a gap, which {@link #onGap}
     *     receives
     */
    default boolean redeliver(boolean hasBacklog, EventVisitor delivery) throws IOException {
        return false;
    }

    /** Called whenever all events that this node knows have been delivered. */
    default void onReadToEnd(Positions positions) {}

    /** Called, if requested, whenever a read barrier confirms that no events remain. */
    void onCaughtUp(Positions positions);

    /** Called, if requested, when nothing was sent for the heartbeat interval. */
    void onHeartbeat(Positions positions);

    /**
     * Returns true if an unreadable partition should be retried while the other partitions
     * continue, instead of ending the subscription. Requires explicit start positions.
     */
    default boolean toleratesPartitionFailures() {
        return false;
    }

    /**
     * Receives the {@code EXPIRED} error of a gap, after which nothing more is delivered. The
     * subscriber must end the subscription. Called only if the subscription checks for gaps.
     */
    default void onGap(String error) {}

    /** Receives the failure that ended the subscription; only {@link #flush} follows. */
    void onFailure(Failure failure);

    /** Sends any buffered events. Called often, even if nothing is buffered. */
    void flush();
}
