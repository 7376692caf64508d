package io.sierra.server.commands.events;

import io.sierra.protocol.event.EventGrouping;
import io.sierra.server.connection.ReadContext;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.state.InternalStateStreams;
import io.sierra.server.state.KnownPartitionEndsCheck;
import io.sierra.server.state.VisibleStreamCounter;
import io.sierra.storage.read.CountTooExpensiveException;
import io.sierra.storage.read.EventCounts;
import io.sierra.storage.read.ReadCancellation;
import io.sierra.storage.read.StreamListPage;
import io.sierra.storage.read.StreamNameRange;
import io.sierra.storage.read.WouldBlockException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Lists and counts the streams of all partitions for clients. The server's internal streams for
 * consumer groups ({@code $pending-…}) and scheduled events ({@code $deadline-…}) are excluded,
 * unless the requested prefix selects them explicitly.
 */
public final class VisibleStreamLister {
    /** Maximum number of streams per page, regardless of the requested count. */
    public static final int MAX_LISTED = 10_000;

    private VisibleStreamLister() {}

    /** Returns a page of streams, which is empty only if no more streams exist. */
    public static StreamListPage listPage(StreamNameRange range, long count, ReadContext context)
            throws IOException {
        KnownPartitionEndsCheck.requireAllOnline(context.node());
        long[] ends = context.reader().watermarks(context.node().partitioning());
        int limit = (int) Math.min(count, MAX_LISTED);
        StreamListPage page = list(range, limit, ends, context);
        while (page.streams().isEmpty() && page.hasMore()) {
            byte[] last = page.resumeAfter().orElseThrow().utf8();
            for (byte[] hidden : VisibleStreamCounter.hiddenPrefixesUnder(range.prefix())) {
                if (new StreamNameRange(hidden, last).hasPrefix(last)
                        && Arrays.compareUnsigned(last, afterAll(hidden)) < 0) {
                    last = afterAll(hidden);
                }
            }
            page = list(range.after(last), limit, ends, context);
        }
        return page;
    }

    private static StreamListPage list(
            StreamNameRange range, int count, long[] ends, ReadContext context) throws IOException {
        StreamListPage page = context.reader().listStreams(range, count, ends);
        return !VisibleStreamCounter.hiddenPrefixesUnder(range.prefix()).isEmpty()
                ? new StreamListPage(
                        page.streams().stream()
                                .filter(listed ->
                                        !InternalStateStreams.hasPrefix(
                                                listed.streamId().utf8(),
                                                listed.streamId().lengthBytes()))
                                .toList(),
                        page.resumeAfter())
                : page;
    }

    /** Returns a name that sorts after all names with a prefix. */
    private static byte[] afterAll(byte[] prefix) {
        return (new String(prefix, StandardCharsets.UTF_8)
                        + Character.toString(Character.MAX_CODE_POINT))
                .getBytes(StandardCharsets.UTF_8);
    }

    public static EventCounts count(String prefix, EventGrouping by, ReadContext context)
            throws IOException {
        byte[] utf8 = prefix.getBytes(StandardCharsets.UTF_8);
        KnownPartitionEndsCheck.requireAllOnline(context.node());
        long[] ends = context.reader().watermarks(context.node().partitioning());
        VisibleStreamCounter counts = new VisibleStreamCounter(utf8, context.reader(), ends);
        if ((utf8.length > 0 || counts.mustScanHiddenStreams())
                && !ReadCancellation.isOnDedicatedThread()) {
            throw new WouldBlockException(); // may scan many streams, so use the slow read executor
        }
        try {
            return counts.count(by);
        } catch (CountTooExpensiveException e) {
            throw new CommandRejectedException(
                    "ERR " + e.getMessage() + "; narrow the search with PREFIX");
        }
    }
}
