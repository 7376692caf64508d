package io.sierra.server.commands.server;

import io.sierra.server.commands.Client;
import io.sierra.server.commands.ImmediateCommand;
import io.sierra.server.resp.Arguments;

/** {@code QUIT}: closes the connection after the reply. */
public final class QuitCommand extends ImmediateCommand {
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
        client.replyOk();
        client.connection().closeAfterReplies();
    }
}
