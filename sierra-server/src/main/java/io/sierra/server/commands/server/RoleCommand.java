package io.sierra.server.commands.server;

import io.sierra.server.commands.Client;
import io.sierra.server.commands.ImmediateCommand;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.RespWriter;

/** {@code ROLE}: always reports "master", because every node accepts writes. */
public final class RoleCommand extends ImmediateCommand {
    @Override
    protected void answer(Arguments request, Client client) {
        RespWriter out = client.reply();
        out.arrayHeader(3);
        out.bulk("master");
        out.integer(0);
        out.arrayHeader(0);
    }
}
