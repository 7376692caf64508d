package io.sierra.server.commands.server;

import io.sierra.server.commands.Client;
import io.sierra.server.commands.ImmediateCommand;
import io.sierra.server.resp.Arguments;

/** {@code ECHO <text>}: returns the text. */
public final class EchoCommand extends ImmediateCommand {
    @Override
    protected void answer(Arguments request, Client client) {
        client.reply().bulk(request.bytes(1));
    }
}
