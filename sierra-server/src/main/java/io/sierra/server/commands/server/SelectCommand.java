package io.sierra.server.commands.server;

import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.EventLoopCommand;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.CommandRejectedException;

/** {@code SELECT 0}: accepts only database 0. */
final class SelectCommand extends EventLoopCommand {
    /** Lets later requests run first: StackExchange.Redis sends SELECT often within pipelines. */
    @Override
    public boolean allowsLaterRequestsToRunFirst() {
        return true;
    }

    @Override
    protected void answer(Arguments request, CommandDispatcher client) {
        if (!request.text(1).matches("-?\\d{1,18}")) {
            throw new CommandRejectedException("ERR value is not an integer or out of range");
        }
        if (Long.parseLong(request.text(1)) != 0) {
            throw new CommandRejectedException("ERR DB index is out of range");
        }
        client.replyOk();
    }
}
