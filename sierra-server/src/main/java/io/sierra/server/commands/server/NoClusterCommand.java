package io.sierra.server.commands.server;

import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.EventLoopCommand;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.CommandRejectedException;

/** Rejects Redis Cluster commands such as {@code CLUSTER}, which this server does not support. */
final class NoClusterCommand extends EventLoopCommand {
    @Override
    protected void answer(Arguments request, CommandDispatcher client) {
        throw new CommandRejectedException("ERR This instance has cluster support disabled");
    }
}
