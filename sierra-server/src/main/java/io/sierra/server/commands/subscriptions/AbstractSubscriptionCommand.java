package io.sierra.server.commands.subscriptions;

import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.connection.Request;

/**
 * Base class of the commands that wait for new events: subscriptions and blocking reads. They are
 * not allowed in a transaction.
 */
abstract class AbstractSubscriptionCommand implements ServerCommand.NonTransactional {

    @Override
    public abstract Request.Follow parse(ArgumentCursor words, CommandDispatcher client);

    /** Returns a request that also runs an action, once the given request has been accepted. */
    static Request.Follow then(Request.Follow request, Runnable action) {
        return Request.Follow.ofConsumer(
                        request.streams(),
                        request.latest(),
                        () -> {
                            request.begin().run();
                            action.run();
                        })
                .withResumePositions(request.positions());
    }
}
