package io.sierra.server.commands.events;

import io.sierra.protocol.event.EventGrouping;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.commands.Words;
import io.sierra.server.connection.Read;
import io.sierra.server.connection.ReadContext;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.RespWriter;
import io.sierra.server.resp.StreamReplies;
import java.io.IOException;

/** {@code ECOUNT [PREFIX <text>] [BY NAME|DAY]}: counts streams and events. */
public final class CountCommand implements ServerCommand {
    @Override
    public String insteadInTransaction() {
        return "";
    }

    @Override
    public Request parse(Words words, Client client) {
        String prefix = "";
        EventGrouping by = EventGrouping.NONE;
        while (!words.atEnd()) {
            if (words.takeKeyword("PREFIX")) {
                prefix = words.takeText("text after PREFIX");
            } else if (words.takeKeyword("BY")) {
                by = takeGrouping(words);
            } else {
                throw words.unexpected("PREFIX, BY or end of input");
            }
        }
        return new CountEvents(prefix, by);
    }

    private static EventGrouping takeGrouping(Words words) {
        if (words.takeKeyword("NAME")) {
            return EventGrouping.NAME;
        }
        if (words.takeKeyword("DAY")) {
            return EventGrouping.DAY;
        }
        throw words.unexpected("NAME or DAY after BY");
    }

    record CountEvents(String prefix, EventGrouping by) implements Read.Listing {
        @Override
        public void answer(ReadContext context, RespWriter out) throws IOException {
            StreamReplies.counts(StreamLists.count(prefix, by, context), by, out);
        }
    }
}
