package io.sierra.server.commands.events;

import io.sierra.protocol.event.EventGrouping;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.connection.ClientReadRequest;
import io.sierra.server.connection.ReadContext;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.RespWriter;
import io.sierra.server.resp.StreamListingReplies;
import java.io.IOException;

/** {@code ECOUNT [PREFIX <text>] [BY NAME|DAY]}: counts streams and events. */
final class CountCommand implements ServerCommand.NonTransactional {

    @Override
    public Request parse(ArgumentCursor words, CommandDispatcher client) {
        String prefix = "";
        EventGrouping by = EventGrouping.NONE;
        while (!words.atEnd()) {
            if (words.takeKeyword("PREFIX")) {
                prefix = words.takeText("text after PREFIX");
            } else if (words.takeKeyword("BY")) {
                by = takeGrouping(words);
            } else {
                throw words.unexpectedArgumentError("PREFIX, BY or end of input");
            }
        }
        return new CountEvents(prefix, by);
    }

    private static EventGrouping takeGrouping(ArgumentCursor words) {
        if (words.takeKeyword("NAME")) {
            return EventGrouping.NAME;
        }
        if (words.takeKeyword("DAY")) {
            return EventGrouping.DAY;
        }
        throw words.unexpectedArgumentError("NAME or DAY after BY");
    }

    record CountEvents(String prefix, EventGrouping by) implements ClientReadRequest.Listing {
        @Override
        public void writeReply(ReadContext context, RespWriter out) throws IOException {
            StreamListingReplies.writeCounts(
                    VisibleStreamLister.count(prefix, by, context), by, out);
        }
    }
}
