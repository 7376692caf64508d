package io.sierra.server.commands.server;

import io.sierra.server.commands.Client;
import io.sierra.server.commands.ImmediateCommand;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.resp.Arguments;

/** {@code WATCH}: always rejected. Clients use expected versions instead. */
public final class WatchCommand extends ImmediateCommand {
    @Override
    public boolean isNeverQueued() {
        return true;
    }

    @Override
    protected void answer(Arguments request, Client client) {
        throw new RefusedException(
                "ERR WATCH is not supported: to make a transaction conditional on a stream's"
                        + " version, use EXPECTED_VERSION in an append");
    }
}
