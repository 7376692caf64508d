package io.sierra.server.commands.server;

import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.EventLoopCommand;
import io.sierra.server.resp.Arguments;

/** {@code QUIT}: closes the connection after the reply. */
final class QuitCommand extends EventLoopCommand {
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
        client.replyOk();
        client.connection().closeAfterReplies();
    }
}
