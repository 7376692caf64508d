package io.sierra.server.commands;

import io.sierra.protocol.reply.Failure;
import org.jspecify.annotations.Nullable;

/**
 * State that one kind of command keeps for a client connection between requests, such as its
 * subscriptions or its blocked read. {@link CommandDispatcher} queries and ends the state through
 * this interface, and so does not depend on the packages that implement the commands.
 */
public interface ClientCommandState {
    /** The kinds of state, in the order in which a client ends them. */
    enum Kind {
        SUBSCRIPTIONS,
        POLL,
        FEED,
        GROUP_CALLS,
        CHANNELS
    }

    /** Returns true if a subscription or request is active. */
    boolean isBusy();

    /** Returns true if the client's next request must wait. */
    default boolean blocksNextRequest() {
        return false;
    }

    /** Returns true if the client is limited to the commands of RESP2's subscriber mode. */
    default boolean isInSubscriberMode() {
        return false;
    }

    /** Returns the approximate heap usage, in bytes. */
    long heldBytes();

    /** Makes a blocked read reply now with what it has. */
    default void stopWaiting() {}

    /** Ends all subscriptions and requests, sending {@code reason} unless it is null. */
    void cancelAll(@Nullable Failure reason);
}
