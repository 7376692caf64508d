package io.sierra.server.commands.server;

import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.EventLoopCommand;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.CommandRejectedException;

/** {@code WATCH}: always rejected. Clients use expected versions instead. */
final class WatchCommand extends EventLoopCommand {
    @Override
    public boolean runsImmediatelyInTransaction() {
        return true;
    }

    @Override
    protected void answer(Arguments request, CommandDispatcher client) {
        throw new CommandRejectedException(
                "ERR WATCH is not supported: to make a transaction conditional on a stream's"
                        + " version, use EXPECTED_VERSION in an append");
    }
}
