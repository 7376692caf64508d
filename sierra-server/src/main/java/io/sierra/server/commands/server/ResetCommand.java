package io.sierra.server.commands.server;

import io.sierra.server.commands.Client;
import io.sierra.server.commands.ImmediateCommand;
import io.sierra.server.commands.follow.ClientChannels;
import io.sierra.server.commands.follow.ClientSubscriptions;
import io.sierra.server.resp.Arguments;

/** {@code RESET}: restores the connection's initial state. */
public final class ResetCommand extends ImmediateCommand {
    @Override
    public boolean isNeverQueued() {
        return true;
    }

    @Override
    public boolean goesWithMessages() {
        return true;
    }

    @Override
    protected void answer(Arguments request, Client client) {
        ClientSubscriptions.of(client).endAll(null);
        ClientChannels.of(client).clear();
        client.transaction().drop();
        client.session().reset();
        client.access().begin();
        client.reply().simple("RESET");
    }
}
