package io.sierra.server.commands.subscriptions;

import io.sierra.server.connection.ClientConnection;
import io.sierra.server.connection.EventLoopCompletion;
import io.sierra.server.connection.PendingPushMessages;

/**
 * A batch of encoded messages for a subscriber, which a subscription thread passes to the
 * connection's event loop for sending.
 *
 * @param events the number of events in the chunk
 * @param last true if the subscription ends with this chunk
 */
record PushMessageBatch(
        ClientSubscription subscription, PendingPushMessages pushes, int events, boolean last)
        implements EventLoopCompletion {
    @Override
    public void runOnEventLoop() {
        if (subscription.isCancelled()) {
            pushes.discard();
        } else {
            connection().sendPushMessages(pushes, events);
        }
        if (last) {
            subscription.onEnded();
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
