package io.sierra.server.commands.server;

import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.EventLoopCommand;
import io.sierra.server.resp.Arguments;

/** {@code MODULE LIST}: always returns an empty list. */
final class ModuleCommand extends EventLoopCommand {
    @Override
    protected void answer(Arguments request, CommandDispatcher client) {
        if (!request.isKeyword(1, "LIST")) {
            throw unknownSubcommand(request);
        }
        client.replyWriter().writeArrayHeader(0);
    }
}
