package io.sierra.server.connection;

import io.sierra.protocol.reply.Failure;
import io.sierra.server.resp.Arguments;
import org.jspecify.annotations.Nullable;

/**
 * Executes the requests of one client and holds the state that outlives them, such as
 * subscriptions. Confined to the client's event loop.
 */
public interface RequestHandler extends CommandMemory {
    /** Executes a request, submits it to another thread, or defers it. */
    void handle(Arguments request);

    boolean blocksNextRequest();

    /** Tries to resume the blocking request, and returns true if it made progress. */
    boolean retryDeferredRequest();

    /** Returns true if another thread is still executing the deferred request. */
    default boolean isDeferredRequestRunning() {
        return false;
    }

    /** Makes a blocked read reply now with the events that are available. */
    void stopWaiting();

    /** Returns true if the connection may answer PING with PONG without calling this handler. */
    boolean allowsPingFastPath();

    /** Ends all subscriptions and waiting requests, sending {@code reason} unless it is null. */
    void cancelAll(@Nullable Failure reason);

    /** Disconnects if the user was deleted, or has work that the old permissions authorized. */
    void onPermissionsChanged(boolean isUserDeleted);

    /** Ends the subscriptions and blocked reads, whose user may have lost the permission. */
    void onUserListUnconfirmed();

    interface Factory {
        RequestHandler create(ClientConnection connection, ConnectionServices frontEnd);

        /** Returns the PING command, which connections answer on a fast path. */
        CommandDescriptor pingCommand();

        /** Called every second by one thread. */
        void onTick();
    }
}
