package io.sierra.server.commands.server;

import io.sierra.server.commands.Client;
import io.sierra.server.commands.ImmediateCommand;
import io.sierra.server.resp.Arguments;

/** {@code UNWATCH}: does nothing, because WATCH is not supported. */
public final class UnwatchCommand extends ImmediateCommand {
    @Override
    protected void answer(Arguments request, Client client) {
        client.replyOk();
    }
}
