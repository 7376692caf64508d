package io.sierra.server.commands.server;

import io.sierra.server.commands.Client;
import io.sierra.server.commands.ImmediateCommand;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.resp.Arguments;

/** {@code DISCARD}: aborts a transaction. */
public final class DiscardCommand extends ImmediateCommand {
    @Override
    public boolean isNeverQueued() {
        return true;
    }

    @Override
    protected void answer(Arguments request, Client client) {
        if (!client.transaction().isOpen()) {
            throw new RefusedException("ERR DISCARD without MULTI");
        }
        client.transaction().drop();
        client.replyOk();
    }
}
