package io.sierra.server.commands.server;

import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.EventLoopCommand;
import io.sierra.server.resp.Arguments;

/** {@code UNWATCH}: does nothing, because WATCH is not supported. */
final class UnwatchCommand extends EventLoopCommand {
    @Override
    protected void answer(Arguments request, CommandDispatcher client) {
        client.replyOk();
    }
}
