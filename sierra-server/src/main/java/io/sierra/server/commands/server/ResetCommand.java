package io.sierra.server.commands.server;

import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.EventLoopCommand;
import io.sierra.server.commands.subscriptions.ClientPubSubSubscriptions;
import io.sierra.server.commands.subscriptions.ClientSubscriptionManager;
import io.sierra.server.resp.Arguments;

/** {@code RESET}: restores the connection's initial state. */
final class ResetCommand extends EventLoopCommand {
    @Override
    public boolean runsImmediatelyInTransaction() {
        return true;
    }

    @Override
    public boolean isAllowedInSubscriberMode() {
        return true;
    }

    @Override
    protected void answer(Arguments request, CommandDispatcher client) {
        ClientSubscriptionManager.of(client).endAll(null);
        ClientPubSubSubscriptions.of(client).clear();
        client.transaction().discard();
        client.session().reset();
        client.permissions().resetLogin();
        client.replyWriter().writeSimpleString("RESET");
    }
}
