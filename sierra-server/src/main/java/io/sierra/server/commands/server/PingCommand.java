package io.sierra.server.commands.server;

import io.sierra.server.commands.Client;
import io.sierra.server.commands.ImmediateCommand;
import io.sierra.server.commands.Words;
import io.sierra.server.commands.follow.ClientChannels;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.RespWriter;

/** {@code PING [text]}, for the cases that the connection's fast path does not handle. */
public final class PingCommand extends ImmediateCommand {
    @Override
    public boolean goesWithMessages() {
        return true;
    }

    @Override
    protected void answer(Arguments request, Client client) {
        if (request.count() > 2) {
            throw Words.wrongCount("ping");
        }
        RespWriter out = client.reply();
        if (ClientChannels.of(client).isRestricted()) { // subscriber mode needs an array
            out.arrayHeader(2);
            out.bulk("pong");
            out.bulk(request.count() == 1 ? new byte[] {} : request.bytes(1));
        } else if (request.count() == 1) {
            out.simple("PONG");
        } else {
            out.bulk(request.bytes(1));
        }
    }
}
