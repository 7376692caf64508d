package io.sierra.server.commands.server;

import io.sierra.server.commands.Client;
import io.sierra.server.commands.ImmediateCommand;
import io.sierra.server.resp.Arguments;

/** {@code MODULE LIST}: always returns an empty list. */
public final class ModuleCommand extends ImmediateCommand {
    @Override
    protected void answer(Arguments request, Client client) {
        if (!request.is(1, "LIST")) {
            throw unknownSubcommand(request);
        }
        client.reply().arrayHeader(0);
    }
}
