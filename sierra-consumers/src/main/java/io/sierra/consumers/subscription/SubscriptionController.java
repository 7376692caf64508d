package io.sierra.consumers.subscription;

import java.io.IOException;
import java.util.UUID;

/**
 * Controls a running subscription: starts, resumes and ends its delivery, and passes on the
 * client's acknowledgements. Implemented by {@link Subscription} and by wrappers around one.
 */
public interface SubscriptionController {
    /** Returns the random id with which clients acknowledge events or unsubscribe. */
    UUID id();

    /** Starts delivery. Call only once. */
    void start();

    /** Resumes delivery after the subscriber has become ready again. Thread-safe. */
    void resume();

    /** Acknowledges the sent events up to this cursor; never moves backwards. Thread-safe. */
    void acknowledge(long cursor);

    /** Ends the feed without notification; a running delivery may still complete. Thread-safe. */
    void end();

    /** Returns the approximate memory use of this feed. */
    long heldBytes();

    /** Returns the feed's progress. Thread-safe; may block on the disk or on another node. */
    SubscriptionProgress progress() throws IOException;
}
