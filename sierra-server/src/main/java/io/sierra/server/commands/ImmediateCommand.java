package io.sierra.server.commands;

import io.sierra.server.connection.RefusedException;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.RespWriter;
import java.util.List;

/**
 * Command that the event loop answers by itself. Libraries send most of these to find out whom they
 * talk to, so the answers are Redis's, down to the texts of errors.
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
        Runnable answer = () -> answer(request, client);
        return appends(request)
                ? new Request.Now(answer, client::hasRequestsUnderWay)
                : new Request.Now(answer);
    }

    /** Whether a request has the server append events, which need their place in a pipeline. */
    protected boolean appends(Arguments request) {
        return false;
    }

    private static void write(List<String> lines, RespWriter out) {
        out.arrayHeader(lines.size());
        lines.forEach(out::bulk);
    }

    /**
     * Answers a request with a right number of arguments.
     *
     * @throws RefusedException as long as nothing is written
     */
    protected abstract void answer(Arguments request, Client client);

    /** Refuses a request with an unknown subcommand. */
    protected static RefusedException unknownSubcommand(Arguments request) {
        return new RefusedException(
                "ERR unknown subcommand '"
                        + request.text(1)
                        + "'. Try "
                        + request.upperCaseName()
                        + " HELP.");
    }
}
