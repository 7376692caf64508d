package io.sierra.server.commands;

import io.sierra.protocol.internal.Excerpt;
import io.sierra.protocol.internal.Internal;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.RespWriter;
import java.util.List;

/**
 * Base class for commands that the event loop answers directly. Client libraries use most of these
 * commands to identify the server, so replies and error texts match those of Redis.
 */
public abstract class ImmediateCommand implements ServerCommand {
    @Override
    public final Request parse(Words words, Client client) {
        words.requireCount();
        if (words.isHelp()) {
            List<String> lines = words.help();
            return new Request.Now(() -> write(lines, client.reply()));
        }
        Arguments request = words.request();
        Runnable answer = () -> answer(words, client);
        return appends(request)
                ? new Request.Now(answer, client::hasRequestsUnderWay)
                : new Request.Now(answer);
    }

    /** Like {@link #answer(Arguments, Client)}, for a command that parses options. */
    @Internal
    protected void answer(Words words, Client client) {
        answer(words.request(), client);
    }

    /** Returns true if the request makes the server append, and so must keep its pipeline order. */
    protected boolean appends(Arguments request) {
        return false;
    }

    private static void write(List<String> lines, RespWriter out) {
        out.arrayHeader(lines.size());
        lines.forEach(out::bulk);
    }

    /**
     * Executes a request whose arity has been validated.
     *
     * @throws RefusedException to send an error; only allowed before any reply bytes are written
     */
    protected abstract void answer(Arguments request, Client client);

    protected static RefusedException unknownSubcommand(Arguments request) {
        return new RefusedException(
                "ERR unknown subcommand '"
                        + Excerpt.of(request.bytes(1))
                        + "'. Try "
                        + request.upperCaseName()
                        + " HELP.");
    }
}
