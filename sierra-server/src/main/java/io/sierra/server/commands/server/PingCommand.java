package io.sierra.server.commands.server;

import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.EventLoopCommand;
import io.sierra.server.commands.subscriptions.ClientPubSubSubscriptions;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.RespWriter;

/** {@code PING [text]}, for the cases that the connection's fast path does not handle. */
final class PingCommand extends EventLoopCommand {
    @Override
    public boolean isAllowedInSubscriberMode() {
        return true;
    }

    @Override
    protected void answer(Arguments request, CommandDispatcher client) {
        if (request.count() > 2) {
            throw ArgumentCursor.wrongArityError("ping");
        }
        RespWriter out = client.replyWriter();
        if (ClientPubSubSubscriptions.of(client)
                .isInSubscriberMode()) { // subscriber mode needs an array
            out.writeArrayHeader(2);
            out.writeBulkString("pong");
            out.writeBulkString(request.count() == 1 ? new byte[] {} : request.bytes(1));
        } else if (request.count() == 1) {
            out.writeSimpleString("PONG");
        } else {
            out.writeBulkString(request.bytes(1));
        }
    }
}
