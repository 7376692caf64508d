package io.sierra.server.commands.subscriptions;

import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.connection.Request;
import java.util.UUID;

/** {@code EUNSUB <subscription_id>}: ends a subscription. */
final class UnsubscribeCommand implements ServerCommand {
    @Override
    public Request parse(ArgumentCursor words, CommandDispatcher client) {
        UUID id = words.takeUuid("subscription id");
        words.requireEnd();
        return new Request.Now(() -> {
            ClientSubscriptionManager subscriptions = ClientSubscriptionManager.of(client);
            subscriptions.unsubscribe(subscriptions.find(id));
            client.replyOk();
        });
    }
}
