package io.sierra.server.connection;

import io.sierra.protocol.reply.Failure;

/** The memory that the commands of one client hold. Confined to the client's event loop. */
public interface CommandMemory {
    /** Returns true if a request is deferred and has no placeholder in the reply queue yet. */
    boolean hasDeferredRequest();

    /** Returns the approximate memory used by the client's state, in bytes. */
    long heldBytes();

    /** Returns the part of {@link #heldBytes} that the commands queued since MULTI use. */
    long transactionBytes();

    /** Discards the commands queued since MULTI, and makes EXEC fail with {@code reason}. */
    void abortTransaction(Failure reason);
}
