package io.sierra.cluster.subscription;

import java.io.IOException;
import java.util.UUID;

/** A flow of events to a {@link Subscriber}: a {@link Subscription} or a wrapper around one. */
public interface Feed {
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
    Progress progress() throws IOException;
}
