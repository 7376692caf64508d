package io.sierra.server.commands.events;

import io.sierra.protocol.event.EventGrouping;
import io.sierra.server.connection.ReadContext;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.internal.PartitionEnds;
import io.sierra.server.internal.RecordStreams;
import io.sierra.server.internal.VisibleCounts;
import io.sierra.storage.read.CountRefusedException;
import io.sierra.storage.read.ElsewhereException;
import io.sierra.storage.read.EventCounts;
import io.sierra.storage.read.LongRead;
import io.sierra.storage.read.StreamPage;
import io.sierra.storage.read.StreamRange;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Lists and counts the streams of all partitions. The {@code $pending-} and {@code $deadline-}
 * streams are excluded unless the prefix selects them explicitly.
 */
public final class StreamLists {
    /** Maximum number of streams per page, regardless of the requested count. */
    public static final int MAX_LISTED = 10_000;

    private StreamLists() {}

    /** Returns a page of streams, which is empty only if no more streams exist. */
    public static StreamPage page(StreamRange range, long count, ReadContext context)
            throws IOException {
        PartitionEnds.requireAllOnline(context.node());
        long[] ends = context.reader().watermarks(context.node().partitioning());
        int limit = (int) Math.min(count, MAX_LISTED);
        StreamPage page = list(range, limit, ends, context);
        while (page.streams().isEmpty() && page.hasMore()) {
            byte[] last = page.goesOnAfter().orElseThrow().utf8();
            for (byte[] hidden : VisibleCounts.hiddenWithin(range.prefix())) {
                if (new StreamRange(hidden, last).hasPrefix(last)
                        && Arrays.compareUnsigned(last, afterAll(hidden)) < 0) {
                    last = afterAll(hidden);
                }
            }
            page = list(range.after(last), limit, ends, context);
        }
        return page;
    }

    private static StreamPage list(StreamRange range, int count, long[] ends, ReadContext context)
            throws IOException {
        StreamPage page = context.reader().listStreams(range, count, ends);
        return !VisibleCounts.hiddenWithin(range.prefix()).isEmpty()
                ? new StreamPage(
                        page.streams().stream()
                                .filter(listed ->
                                        !RecordStreams.hasPrefix(
                                                listed.streamId().utf8(),
                                                listed.streamId().lengthBytes()))
                                .toList(),
                        page.goesOnAfter())
                : page;
    }

    /** Returns a name that sorts after all names with a prefix. */
    private static byte[] afterAll(byte[] prefix) {
        return (new String(prefix, StandardCharsets.UTF_8)
                        + Character.toString(Character.MAX_CODE_POINT))
                .getBytes(StandardCharsets.UTF_8);
    }

    /** Counts the streams whose id has a prefix, and their events. */
    public static EventCounts count(String prefix, EventGrouping by, ReadContext context)
            throws IOException {
        byte[] utf8 = prefix.getBytes(StandardCharsets.UTF_8);
        PartitionEnds.requireAllOnline(context.node());
        long[] ends = context.reader().watermarks(context.node().partitioning());
        VisibleCounts counts = new VisibleCounts(utf8, context.reader(), ends);
        if ((utf8.length > 0 || counts.subtracts()) && !LongRead.hasOwnThread()) {
            throw new ElsewhereException(); // may scan many streams, so use the slow read executor
        }
        try {
            return counts.count(by);
        } catch (CountRefusedException e) {
            throw new RefusedException("ERR " + e.getMessage() + "; narrow the search with PREFIX");
        }
    }
}
