package io.sierra.server.commands.streams;

import io.sierra.protocol.event.EventGrouping;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.commands.events.VisibleStreamLister;
import io.sierra.server.connection.ClientReadRequest;
import io.sierra.server.connection.ReadContext;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.RespWriter;
import java.io.IOException;

/** {@code DBSIZE}: returns the number of streams. */
final class SizeCommand implements ServerCommand {
    @Override
    public Request parse(ArgumentCursor words, CommandDispatcher client) {
        words.requireEnd();
        return new CountKeys();
    }

    private record CountKeys() implements ClientReadRequest.Listing {
        @Override
        public void writeReply(ReadContext context, RespWriter out) throws IOException {
            out.writeInteger(VisibleStreamLister.count("", EventGrouping.NONE, context).streams());
        }
    }
}
