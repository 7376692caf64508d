package io.sierra.server.commands.events;

import io.sierra.protocol.event.EventGrouping;
import io.sierra.protocol.id.PendingStreams;
import io.sierra.server.connection.ReadContext;
import io.sierra.server.connection.RefusedException;
import io.sierra.storage.read.CountRefusedException;
import io.sierra.storage.read.ElsewhereException;
import io.sierra.storage.read.EventCounts;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventTally;
import io.sierra.storage.read.ListIncompleteException;
import io.sierra.storage.read.LongRead;
import io.sierra.storage.read.StreamPage;
import io.sierra.storage.read.StreamRange;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Lists and counts the streams of all partitions. The {@code $pending-} streams of consumer groups
 * are excluded unless the prefix selects them explicitly.
 */
public final class StreamLists {
    /** Maximum number of streams per page, regardless of the requested count. */
    public static final int MAX_LISTED = 10_000;

    private static final byte[] PENDING = PendingStreams.PREFIX.getBytes(StandardCharsets.UTF_8);

    /** A name that sorts after all {@code $pending-} streams. */
    private static final byte[] AFTER_PENDING =
            (PendingStreams.PREFIX + Character.toString(Character.MAX_CODE_POINT))
                    .getBytes(StandardCharsets.UTF_8);

    private StreamLists() {}

    /** Returns a page of streams, which is empty only if no more streams exist. */
    public static StreamPage page(StreamRange range, long count, ReadContext context)
            throws IOException {
        long[] ends = context.reader().watermarks(context.node().partitioning());
        int limit = (int) Math.min(count, MAX_LISTED);
        StreamPage page = list(range, limit, ends, context);
        while (page.streams().isEmpty() && page.hasMore()) {
            byte[] last = page.goesOnAfter().orElseThrow().utf8();
            boolean skips =
                    coversPending(range.prefix())
                            && PendingStreams.hasPrefix(last, last.length)
                            && Arrays.compareUnsigned(last, AFTER_PENDING) < 0;
            page = list(range.after(skips ? AFTER_PENDING : last), limit, ends, context);
        }
        return page;
    }

    private static StreamPage list(StreamRange range, int count, long[] ends, ReadContext context)
            throws IOException {
        StreamPage page = context.reader().listStreams(range, count, ends);
        return coversPending(range.prefix())
                ? new StreamPage(
                        page.streams().stream()
                                .filter(listed -> !PendingStreams.contains(listed.streamId()))
                                .toList(),
                        page.goesOnAfter())
                : page;
    }

    /** Returns true if the prefix is a proper prefix of {@code $pending-}, such as "" or "$". */
    private static boolean coversPending(byte[] prefix) {
        return Arrays.mismatch(prefix, PENDING) == prefix.length && prefix.length < PENDING.length;
    }

    /** Counts the streams whose id has a prefix, and their events. */
    public static EventCounts count(String prefix, EventGrouping by, ReadContext context)
            throws IOException {
        byte[] utf8 = prefix.getBytes(StandardCharsets.UTF_8);
        long[] ends = context.reader().watermarks(context.node().partitioning());
        boolean subtracts = coversPending(utf8) && hasPending(context.reader(), ends);
        if ((utf8.length > 0 || subtracts) && !LongRead.hasOwnThread()) {
            throw new ElsewhereException(); // may scan many streams, so use the slow read executor
        }
        try {
            return subtracts
                    ? countWithoutPending(utf8, by, context.reader(), ends)
                    : context.reader().countEvents(utf8, by, ends);
        } catch (CountRefusedException e) {
            throw new RefusedException("ERR " + e.getMessage() + "; narrow the search with PREFIX");
        }
    }

    private static boolean hasPending(EventReader reader, long[] ends) throws IOException {
        try {
            return !reader.listStreams(new StreamRange(PENDING, new byte[0]), /* count= */ 1, ends)
                    .streams()
                    .isEmpty();
        } catch (ListIncompleteException _) {
            return false; // the total count can be available before the stream catalogue
        }
    }

    private static EventCounts countWithoutPending(
            byte[] prefix, EventGrouping by, EventReader reader, long[] ends) throws IOException {
        EventTally tally = new EventTally();
        try {
            // Count the $pending- streams first, so that concurrent appends to them cannot make the
            // difference negative.
            tally.subtract(reader.countEvents(PENDING, by, ends));
        } catch (CountRefusedException _) {
            // Too many $pending- events to group by name or day, so they remain in the count.
        }
        tally.add(reader.countEvents(prefix, by, ends));
        return tally.counts();
    }
}
