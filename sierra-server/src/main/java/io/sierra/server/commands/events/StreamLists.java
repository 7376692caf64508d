package io.sierra.server.commands.events;

import io.sierra.protocol.event.EventGrouping;
import io.sierra.server.connection.ReadContext;
import io.sierra.server.connection.RefusedException;
import io.sierra.storage.read.CountRefusedException;
import io.sierra.storage.read.ElsewhereException;
import io.sierra.storage.read.EventCounts;
import io.sierra.storage.read.LongRead;
import io.sierra.storage.read.StreamPage;
import io.sierra.storage.read.StreamRange;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

/** Lists the streams of all partitions, and counts them and their events. */
public final class StreamLists {
    /** Most streams on a page, whatever is asked for. */
    public static final int MAX_LISTED = 10_000;

    private StreamLists() {}

    /** A page, empty only if there is no more; the next one begins after its last stream. */
    public static StreamPage page(StreamRange range, long count, ReadContext context)
            throws IOException {
        long[] ends = context.reader().watermarks(context.node().partitioning());
        int most = (int) Math.min(count, MAX_LISTED);
        StreamPage page = context.reader().listStreams(range, most, ends);
        while (page.streams().isEmpty() && page.hasMore()) {
            byte[] last = page.goesOnAfter().orElseThrow().utf8();
            page = context.reader().listStreams(range.after(last), most, ends);
        }
        return page;
    }

    /** Counts the streams with a prefix, and their events. */
    public static EventCounts count(String prefix, EventGrouping by, ReadContext context)
            throws IOException {
        byte[] utf8 = prefix.getBytes(StandardCharsets.UTF_8);
        if (utf8.length > 0 && !LongRead.hasOwnThread()) {
            throw new ElsewhereException(); // there may be many streams to look at
        }
        try {
            return context.reader()
                    .countEvents(
                            utf8, by, context.reader().watermarks(context.node().partitioning()));
        } catch (CountRefusedException e) {
            throw new RefusedException("ERR " + e.getMessage() + "; say more with PREFIX");
        }
    }
}
