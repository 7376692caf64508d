package io.sierra.server.commands.follow;

import io.sierra.server.connection.ClientConnection;
import io.sierra.server.connection.Completion;
import io.sierra.server.connection.PushBlock;

/**
 * A chunk of pushes that a subscription thread passes to the event loop.
 *
 * @param events the number of events in the chunk
 * @param last true if the subscription ends with this chunk
 */
record PushChunk(ClientSubscription subscription, PushBlock pushes, int events, boolean last)
        implements Completion {
    @Override
    public void onEventLoop() {
        if (subscription.isCancelled()) {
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
