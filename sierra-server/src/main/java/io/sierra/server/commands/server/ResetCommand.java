package io.sierra.server.commands.server;

import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.EventLoopCommand;
import io.sierra.server.commands.subscriptions.ClientPubSubSubscriptions;
import io.sierra.server.commands.subscriptions.ClientSubscriptionManager;
import io.sierra.server.resp.Arguments;

/** {@code RESET}: restores the connection's initial state. */
final class ResetCommand extends EventLoopCommand {
    @Override
    public boolean isNeverQueued() {
        return true;
    }

    @Override
    public boolean goesWithMessages() {
        return true;
    }

    @Override
    protected void answer(Arguments request, CommandDispatcher client) {
        ClientSubscriptionManager.of(client).endAll(null);
        ClientPubSubSubscriptions.of(client).clear();
        client.transaction().drop();
        client.session().reset();
        client.access().begin();
        client.reply().simple("RESET");
    }
}
