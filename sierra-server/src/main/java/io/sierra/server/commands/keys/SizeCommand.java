package io.sierra.server.commands.keys;

import io.sierra.protocol.event.EventGrouping;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.commands.Words;
import io.sierra.server.commands.events.StreamLists;
import io.sierra.server.connection.Read;
import io.sierra.server.connection.ReadContext;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.RespWriter;
import java.io.IOException;

/** {@code DBSIZE}: returns the number of streams. */
public final class SizeCommand implements ServerCommand {
    @Override
    public Request parse(Words words, Client client) {
        words.requireEnd();
        return new CountKeys();
    }

    private record CountKeys() implements Read.Listing {
        @Override
        public void answer(ReadContext context, RespWriter out) throws IOException {
            out.integer(StreamLists.count("", EventGrouping.NONE, context).streams());
        }
    }
}
