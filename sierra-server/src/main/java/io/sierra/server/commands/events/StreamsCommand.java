package io.sierra.server.commands.events;

import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.connection.ClientReadRequest;
import io.sierra.server.connection.ReadContext;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.RespWriter;
import io.sierra.server.resp.StreamListingReplies;
import io.sierra.storage.read.StreamNameRange;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

/**
 * {@code ESTREAMS [PREFIX <text>] [AFTER <stream_id>] [COUNT <n>] [WITH VERSION TIME EVENTS]}:
 * lists streams, sorted by id.
 */
final class StreamsCommand implements ServerCommand.NonTransactional {
    private static final long DEFAULT_COUNT = 100;

    @Override
    public Request parse(ArgumentCursor words, CommandDispatcher client) {
        String prefix = "";
        String after = "";
        long count = DEFAULT_COUNT;
        boolean withVersion = false;
        boolean withTime = false;
        boolean withEvents = false;
        while (!words.atEnd()) {
            if (words.takeKeyword("PREFIX")) {
                prefix = words.takeText("text after PREFIX");
            } else if (words.takeKeyword("AFTER")) {
                after = words.takeText("stream id after AFTER");
            } else if (words.takeKeyword("COUNT")) {
                count = words.takePositiveNumber();
            } else if (words.takeKeyword("WITH")) {
                int before = words.position();
                while (words.isKeyword("VERSION")
                        || words.isKeyword("TIME")
                        || words.isKeyword("EVENTS")) {
                    withVersion |= words.isKeyword("VERSION");
                    withTime |= words.isKeyword("TIME");
                    withEvents |= words.isKeyword("EVENTS");
                    words.skip();
                }
                if (words.position() == before) {
                    throw words.unexpectedArgumentError("VERSION or TIME after WITH");
                }
            } else {
                throw words.unexpectedArgumentError("PREFIX, AFTER, COUNT, WITH or end of input");
            }
        }
        return new ListStreams(prefix, after, count, withVersion, withTime, withEvents);
    }

    /**
     * Reads one page of the stream list. The {@code with…} flags add each stream's last version,
     * last event time and event count.
     *
     * @param prefix the required id prefix, or empty
     * @param after the exclusive lower bound of the ids, or empty
     * @param count page size, at least 1; exceeded only to keep streams with equal ids together
     */
    record ListStreams(
            String prefix,
            String after,
            long count,
            boolean withVersion,
            boolean withTime,
            boolean withEvents)
            implements ClientReadRequest.Listing {
        @Override
        public void writeReply(ReadContext context, RespWriter out) throws IOException {
            StreamNameRange range =
                    new StreamNameRange(
                            prefix.getBytes(StandardCharsets.UTF_8),
                            after.getBytes(StandardCharsets.UTF_8));
            StreamListingReplies.writePage(
                    VisibleStreamLister.listPage(range, count, context),
                    withVersion,
                    withTime,
                    withEvents,
                    out);
        }
    }
}
