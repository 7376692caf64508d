package io.sierra.consumers.subscription;

import io.sierra.protocol.reply.Failure;
import io.sierra.storage.read.EventView;

/** A listener for new events. Called on any thread; must not block. */
interface EventWatcher {
    /** Called when new events may have become visible. */
    void onEventsAvailable();

    /** Called with a new event, which is valid only during the call. */
    default void onNewEvent(EventView event) {
        onEventsAvailable();
    }

    /** Called when no more events can become visible. */
    void onFailure(Failure failure);
}
