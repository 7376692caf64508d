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
 * Lists the streams of all partitions, and counts them and their events. Those with the requests of
 * groups of workers are left out unless the prefix names them.
 */
public final class StreamLists {
    /** Most streams on a page, whatever is asked for. */
    public static final int MAX_LISTED = 10_000;

    private static final byte[] PENDING = PendingStreams.PREFIX.getBytes(StandardCharsets.UTF_8);

    /** A name behind those with that prefix. */
    private static final byte[] BEHIND_PENDING =
            (PendingStreams.PREFIX + Character.toString(Character.MAX_CODE_POINT))
                    .getBytes(StandardCharsets.UTF_8);

    private StreamLists() {}

    /** A page, empty only if there is no more; the next one begins after its last stream. */
    public static StreamPage page(StreamRange range, long count, ReadContext context)
            throws IOException {
        long[] ends = context.reader().watermarks(context.node().partitioning());
        int most = (int) Math.min(count, MAX_LISTED);
        StreamPage page = list(range, most, ends, context);
        while (page.streams().isEmpty() && page.hasMore()) {
            byte[] last = page.goesOnAfter().orElseThrow().utf8();
            boolean skips =
                    coversPending(range.prefix())
                            && PendingStreams.hasPrefix(last, last.length)
                            && Arrays.compareUnsigned(last, BEHIND_PENDING) < 0;
            page = list(range.after(skips ? BEHIND_PENDING : last), most, ends, context);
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

    /** Whether a prefix includes the streams of groups without naming them. */
    private static boolean coversPending(byte[] prefix) {
        return Arrays.mismatch(prefix, PENDING) == prefix.length && prefix.length < PENDING.length;
    }

    /** Counts the streams with a prefix, and their events. */
    public static EventCounts count(String prefix, EventGrouping by, ReadContext context)
            throws IOException {
        byte[] utf8 = prefix.getBytes(StandardCharsets.UTF_8);
        long[] ends = context.reader().watermarks(context.node().partitioning());
        boolean subtracts = coversPending(utf8) && hasPending(context.reader(), ends);
        if ((utf8.length > 0 || subtracts) && !LongRead.hasOwnThread()) {
            throw new ElsewhereException(); // there may be many streams to look at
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
            return false; // the count of all streams may be known before their list
        }
    }

    private static EventCounts countWithoutPending(
            byte[] prefix, EventGrouping by, EventReader reader, long[] ends) throws IOException {
        EventTally tally = new EventTally();
        try {
            // These first: they grow meanwhile, and the rest must not become negative.
            tally.subtract(reader.countEvents(PENDING, by, ends));
        } catch (CountRefusedException _) {
            // They are too many to be read for their names or days, and stay in the count.
        }
        tally.add(reader.countEvents(prefix, by, ends));
        return tally.counts();
    }
}
