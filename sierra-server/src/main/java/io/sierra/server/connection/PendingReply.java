package io.sierra.server.connection;

/** A reply that is waiting for its result or for earlier replies. */
public interface PendingReply {
    boolean isDone();

    /** Returns the memory that the reply uses while it waits, in bytes. */
    int heldBytes();

    /** Writes the reply. Called once, when the reply is done and first in the queue. */
    void writeTo(ReplyQueue out);

    /** Releases the reply's resources. Called instead of {@link #writeTo} after a disconnect. */
    void discard();
}
