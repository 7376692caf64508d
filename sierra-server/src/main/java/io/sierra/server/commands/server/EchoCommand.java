package io.sierra.server.commands.server;

import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.EventLoopCommand;
import io.sierra.server.resp.Arguments;

/** {@code ECHO <text>}: returns the text. */
final class EchoCommand extends EventLoopCommand {
    @Override
    protected void answer(Arguments request, CommandDispatcher client) {
        client.replyWriter().writeBulkString(request.bytes(1));
    }
}
