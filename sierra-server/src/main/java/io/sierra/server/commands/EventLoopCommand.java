package io.sierra.server.commands;

import io.sierra.protocol.id.TextExcerpt;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.CommandRejectedException;
import java.util.List;

/**
 * Base class for commands that the event loop answers directly. Client libraries use most of these
 * commands to identify the server, so replies and error texts match those of Redis.
 */
public abstract class EventLoopCommand implements ServerCommand {
    @Override
    public final Request parse(ArgumentCursor words, CommandDispatcher client) {
        words.requireArity();
        if (words.isHelp()) {
            List<String> lines = words.helpLines();
            return new Request.Now(() -> client.replyWriter().writeBulkStringArray(lines));
        }
        Arguments request = words.request();
        Runnable answer = () -> answer(words, client);
        return appends(request)
                ? new Request.Now(answer, client::hasRequestsInFlight)
                : new Request.Now(answer);
    }

    /** Like {@link #answer(Arguments, CommandDispatcher)}, for a command that parses options. */
    protected void answer(ArgumentCursor words, CommandDispatcher client) {
        answer(words.request(), client);
    }

    /** Returns true if the request makes the server append, and so must keep its pipeline order. */
    protected boolean appends(Arguments request) {
        return false;
    }

    /**
     * Executes a request whose arity has been validated.
     *
     * @throws CommandRejectedException to send an error; only allowed before any reply bytes are
     *     written
     */
    protected abstract void answer(Arguments request, CommandDispatcher client);

    protected static CommandRejectedException unknownSubcommand(Arguments request) {
        return new CommandRejectedException(
                "ERR unknown subcommand '"
                        + TextExcerpt.of(request.bytes(1))
                        + "'. Try "
                        + request.upperCaseName()
                        + " HELP.");
    }
}
