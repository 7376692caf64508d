package io.sierra.server.commands.follow;

import io.sierra.server.commands.Client;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.commands.Words;
import io.sierra.server.connection.Request;
import java.util.UUID;

/** {@code EUNSUB <subscription_id>}: ends a subscription. */
public final class UnsubscribeCommand implements ServerCommand {
    @Override
    public Request parse(Words words, Client client) {
        UUID id = words.takeUuid("subscription id");
        words.requireEnd();
        return new Request.Now(() -> {
            ClientSubscriptions subscriptions = ClientSubscriptions.of(client);
            subscriptions.unsubscribe(subscriptions.find(id));
            client.replyOk();
        });
    }
}
