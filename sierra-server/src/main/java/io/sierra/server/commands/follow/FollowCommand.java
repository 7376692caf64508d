package io.sierra.server.commands.follow;

import io.sierra.server.commands.Client;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.commands.Words;
import io.sierra.server.connection.Request;

/** Base class for subscriptions and blocking reads, which are not allowed in a transaction. */
abstract class FollowCommand implements ServerCommand {
    @Override
    public String insteadInTransaction() {
        return "";
    }

    @Override
    public abstract Request.Follow parse(Words words, Client client);

    /** Returns a request that also runs an action, once the given request has been accepted. */
    static Request.Follow then(Request.Follow request, Runnable action) {
        return new Request.Follow(
                request.streams(),
                request.latest(),
                () -> {
                    request.begin().run();
                    action.run();
                });
    }
}
