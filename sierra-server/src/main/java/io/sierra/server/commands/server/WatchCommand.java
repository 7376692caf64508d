package io.sierra.server.commands.server;

import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.EventLoopCommand;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.RefusedException;

/** {@code WATCH}: always rejected. Clients use expected versions instead. */
final class WatchCommand extends EventLoopCommand {
    @Override
    public boolean isNeverQueued() {
        return true;
    }

    @Override
    protected void answer(Arguments request, CommandDispatcher client) {
        throw new RefusedException(
                "ERR WATCH is not supported: to make a transaction conditional on a stream's"
                        + " version, use EXPECTED_VERSION in an append");
    }
}
