package io.sierra.server.commands.follow;

import io.sierra.server.commands.Client;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.commands.Words;
import io.sierra.server.connection.Request;
import java.util.UUID;

/** {@code EACK <subscription_id> <cursor>}: acknowledges all events up to the cursor. */
public final class AcknowledgeCommand implements ServerCommand {
    @Override
    public Request parse(Words words, Client client) {
        UUID id = words.takeUuid("subscription id");
        long cursor = words.takeNumber("number");
        words.requireEnd();
        return new Request.Now(() -> {
            ClientSubscriptions.of(client).find(id).feed().acknowledge(cursor);
            client.replyOk();
        });
    }
}
