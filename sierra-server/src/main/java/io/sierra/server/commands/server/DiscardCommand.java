package io.sierra.server.commands.server;

import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.EventLoopCommand;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.CommandRejectedException;

/** {@code DISCARD}: aborts a transaction. */
final class DiscardCommand extends EventLoopCommand {
    @Override
    public boolean runsImmediatelyInTransaction() {
        return true;
    }

    @Override
    protected void answer(Arguments request, CommandDispatcher client) {
        if (!client.transaction().isOpen()) {
            throw new CommandRejectedException("ERR DISCARD without MULTI");
        }
        client.transaction().discard();
        client.replyOk();
    }
}
