package io.sierra.server.commands.server;

import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.EventLoopCommand;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.RespWriter;

/** {@code ROLE}: always reports "master", because every node accepts writes. */
final class RoleCommand extends EventLoopCommand {
    @Override
    protected void answer(Arguments request, CommandDispatcher client) {
        RespWriter out = client.replyWriter();
        out.writeArrayHeader(3);
        out.writeBulkString("master");
        out.writeInteger(0);
        out.writeArrayHeader(0);
    }
}
