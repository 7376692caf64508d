package io.sierra.cluster.subscription;

import java.io.IOException;
import java.util.UUID;

/** Flow of events to a {@link Subscriber}: a {@link Subscription}, or something built on one. */
public interface Feed {
    /** Random id, by which clients acknowledge or end it. */
    UUID id();

    /** Begins to deliver. Called once. */
    void start();

    /** Goes on, as the subscriber is ready again. Any thread. */
    void resume();

    /**
     * Acknowledges everything up to this cursor. Smaller ones than before change nothing, larger
     * ones than that of the last event count as that. Any thread.
     */
    void acknowledge(long cursor);

    /** Ends silently; a call that is under way may still deliver. Any thread. */
    void end();

    /** Approximate memory that it takes. */
    long heldBytes();

    /**
     * Progress so far. Any thread that may wait for a disk or, in a cluster, for another node; the
     * flow itself does not notice.
     *
     * @throws IOException if the end of a stream cannot be found
     */
    Progress progress() throws IOException;
}
