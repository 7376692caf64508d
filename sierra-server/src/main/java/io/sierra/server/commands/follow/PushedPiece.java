package io.sierra.server.commands.follow;

import io.sierra.server.connection.ClientConnection;
import io.sierra.server.connection.Completion;
import io.sierra.server.connection.PushBlock;

/**
 * Pushes of a subscription on their way to the event loop.
 *
 * @param events number of events in them
 * @param last whether the subscription has ended with them
 */
record PushedPiece(ClientSubscription subscription, PushBlock pushes, int events, boolean last)
        implements Completion {
    @Override
    public void onEventLoop() {
        if (subscription.isSilenced()) {
            pushes.discard();
        } else {
            connection().push(pushes, events);
        }
        if (last) {
            subscription.forget();
        }
    }

    @Override
    public int heldBytes() {
        return pushes.heldBytes();
    }

    @Override
    public ClientConnection connection() {
        return subscription.connection();
    }
}
