package io.sierra.server.commands.server;

import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.EventLoopCommand;
import io.sierra.server.resp.Arguments;

/** {@code READONLY} and {@code READWRITE}: select local or current reads for the connection. */
final class ReadModeCommand extends EventLoopCommand {
    @Override
    public String transactionRejectionHint() {
        return "; send it before MULTI";
    }

    @Override
    protected void answer(Arguments request, CommandDispatcher client) {
        client.session().setReadsLocally(request.isKeyword(0, "READONLY"));
        client.replyOk();
    }
}
