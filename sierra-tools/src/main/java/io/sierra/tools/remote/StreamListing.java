package io.sierra.tools.remote;

import io.sierra.client.resp.RespValue;
import java.io.IOException;
import java.util.List;

/** Pages through a list that the server sorts by stream id. */
public final class StreamListing {
    private static final int PAGE_ENTRIES = 1_000;

    private final ReconnectingClient link;
    private final String command;
    private final String field;
    private final String prefix;
    private String after = "";
    private boolean hasMore = true;

    private StreamListing(ReconnectingClient link, String command, String field, String prefix) {
        this.link = link;
        this.command = command;
        this.field = field;
        this.prefix = prefix;
    }

    public static StreamListing ofStreams(ReconnectingClient link, String prefix) {
        return new StreamListing(link, "ESTREAMS", "streams", prefix);
    }

    public static StreamListing ofDeadlines(ReconnectingClient link, String prefix) {
        return new StreamListing(link, "ELATERS", "deadlines", prefix);
    }

    public boolean hasMore() {
        return hasMore;
    }

    /** Returns the entries of the next page, which may be empty. */
    public List<RespValue.Dictionary> nextPage() throws IOException {
        RespValue reply =
                link.call(
                        List.of(command, "PREFIX", prefix, "AFTER", after, "COUNT", PAGE_ENTRIES));
        List<RespValue.Dictionary> page = StreamRef.entriesOf(reply, field);
        after = page.isEmpty() ? after : page.getLast().text("stream_id");
        hasMore = StreamRef.hasMore(reply);
        return page;
    }
}
