package io.sierra.server.connection;

import io.sierra.protocol.reply.Failure;
import io.sierra.server.resp.Arguments;
import org.jspecify.annotations.Nullable;

/**
 * Carries out the requests of one client, and keeps what they leave behind, such as subscriptions.
 * Used by the client's event loop.
 */
public interface RequestHandler {
    /** Carries a request out, hands it on, or keeps it until it may go. */
    void handle(Arguments request);

    /** Whether no further request may be handled before an earlier one has gone on. */
    boolean isWaiting();

    /**
     * Goes on with the request that others wait for, if that is possible; returns whether it is.
     */
    boolean retry();

    /** Whether a request is kept that has no reply in line yet. */
    boolean keepsRequest();

    /** Whether another thread works on such a request, which may have an effect by now. */
    default boolean isWorking() {
        return false;
    }

    /** Forgets such a request; returns whether there was one. */
    boolean dropRequest();

    /** Answers a request that waits for events with those that are there. */
    void endWait();

    /** Whether a PING gets no other answer than PONG, and at once. */
    boolean answersPings();

    /** Memory of what earlier requests have left behind, roughly. */
    long heldBytes();

    /**
     * Ends everything that requests have begun.
     *
     * @param reason for the client; null if nobody is left to be told
     */
    void end(@Nullable Failure reason);

    /**
     * Ends what was begun with rights that have changed.
     *
     * @param isGone whether the client's user was deleted
     */
    void onChangedRights(boolean isGone);

    /** Makes the handlers of all clients. */
    interface Factory {
        /** The handler of a new connection. */
        RequestHandler handlerOf(ClientConnection connection, FrontEnd frontEnd);

        /** The command that connections answer by themselves. */
        KnownCommand ping();

        /** Called every second by one thread. */
        void onSecond();
    }
}
