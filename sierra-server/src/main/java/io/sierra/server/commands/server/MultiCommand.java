package io.sierra.server.commands.server;

import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.EventLoopCommand;
import io.sierra.server.resp.Arguments;

/** {@code MULTI}: begins a transaction. */
final class MultiCommand extends EventLoopCommand {
    @Override
    public boolean runsImmediatelyInTransaction() {
        return true;
    }

    @Override
    protected void answer(Arguments request, CommandDispatcher client) {
        client.transaction().begin();
        client.replyOk();
    }
}
