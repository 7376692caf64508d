package io.sierra.server.commands.events;

import io.sierra.server.commands.Client;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.commands.Words;
import io.sierra.server.connection.Read;
import io.sierra.server.connection.ReadContext;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.RespWriter;
import io.sierra.server.resp.StreamReplies;
import io.sierra.storage.read.StreamRange;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

/**
 * {@code ESTREAMS [PREFIX <text>] [AFTER <stream_id>] [COUNT <n>] [WITH VERSION TIME EVENTS]}: the
 * streams in the order of their names.
 */
public final class StreamsCommand implements ServerCommand {
    private static final long DEFAULT_COUNT = 100;

    @Override
    public String insteadInTransaction() {
        return "";
    }

    @Override
    public Request parse(Words words, Client client) {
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
                    throw words.unexpected("VERSION or TIME after WITH");
                }
            } else {
                throw words.unexpected("PREFIX, AFTER, COUNT, WITH or end of input");
            }
        }
        return new ListStreams(prefix, after, count, withVersion, withTime, withEvents);
    }

    /**
     * A page of streams.
     *
     * @param prefix that the ids have; empty for any
     * @param after the id before the first that is wanted; empty to begin with the first of all
     * @param count after which a page ends, at least 1; streams of one id are not torn apart
     * @param withVersion whether to tell each stream's last version
     * @param withTime whether to tell the time of each stream's last event
     * @param withEvents whether to tell how many events each stream has
     */
    record ListStreams(
            String prefix,
            String after,
            long count,
            boolean withVersion,
            boolean withTime,
            boolean withEvents)
            implements Read.Listing {
        @Override
        public void answer(ReadContext context, RespWriter out) throws IOException {
            StreamRange range =
                    new StreamRange(
                            prefix.getBytes(StandardCharsets.UTF_8),
                            after.getBytes(StandardCharsets.UTF_8));
            StreamReplies.page(
                    StreamLists.page(range, count, context),
                    withVersion,
                    withTime,
                    withEvents,
                    out);
        }
    }
}
