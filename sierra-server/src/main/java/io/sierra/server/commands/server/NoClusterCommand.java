package io.sierra.server.commands.server;

import io.sierra.server.commands.Client;
import io.sierra.server.commands.ImmediateCommand;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.resp.Arguments;

/** Rejects Redis Cluster commands such as {@code CLUSTER}, which this server does not support. */
public final class NoClusterCommand extends ImmediateCommand {
    @Override
    protected void answer(Arguments request, Client client) {
        throw new RefusedException("ERR This instance has cluster support disabled");
    }
}
