package io.sierra.server.commands.streams;

import io.sierra.server.commands.events.RedisEntryPageWriter;
import io.sierra.server.commands.events.ReplyPageWriter;
import io.sierra.server.connection.ChunkedReadRequest;
import io.sierra.server.connection.ReadContext;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.EntryFieldsCodec;
import io.sierra.server.resp.RespBuffer;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import java.util.function.Consumer;

/**
 * Reads a range of stream entries, as for XRANGE, and writes them as a RESP array. An array begins
 * with its length, so a range that exceeds one page is counted first, and then written in pieces.
 *
 * @param range the part that is still to be written; it ends with the last counted entry
 * @param count the number of announced entries in {@code range}
 */
public record EntryRangeRead(ResolvedStream stream, ScanRange range, int count)
        implements ChunkedReadRequest {
    /** Bounds the memory that a client holds by not reading a long reply. */
    private static final int PIECE_BYTES = 256 << 10;

    /** The payload bytes that one step of counting reads. */
    private static final int STEP_BYTES = 4 << 20;

    /** Writes the first {@code count} entries of a range, or leaves a gap for them. */
    public static void write(
            ResolvedStream stream,
            ScanRange range,
            long count,
            ReadContext context,
            RespWriter out,
            Consumer<ChunkedReadRequest> gap)
            throws IOException {
        RespBuffer entries = context.newPageBuffer();
        Scan scan = new Scan(stream, range, count, context);
        try {
            ReplyPageWriter page =
                    new RedisEntryPageWriter(
                            entries, out.version(), context.pageBytes(), context.longFromBytes());
            while (scan.hasMore() && !page.isTruncated()) {
                scan.step(page);
            }
            if (!page.isTruncated()) {
                out.writeArrayHeader(page.eventCount());
                out.writeFrames(entries);
                return;
            }
        } finally {
            entries.release();
        }
        while (scan.hasMore()) {
            scan.step(_ -> true);
        }
        if (scan.taken > Integer.MAX_VALUE) {
            throw new CommandRejectedException(
                    "ERR the range has too many entries for one reply: use COUNT");
        }
        out.writeArrayHeader((int) scan.taken);
        gap.accept(new EntryRangeRead(stream, scan.takenRange(), (int) scan.taken));
    }

    @Override
    public void writeReply(ReadContext context, RespWriter out, Consumer<ChunkedReadRequest> gap)
            throws IOException {
        RespBuffer entries = context.newBuffer();
        try {
            Scan scan = new Scan(stream, range, count, context);
            int maxBytes = Math.min(PIECE_BYTES, context.pageBytes());
            scan.step(
                    new RedisEntryPageWriter(
                            entries, out.version(), maxBytes, context.longFromBytes()));
            boolean isComplete = scan.taken == count;
            boolean isAtEnd = scan.last == (range.isBackwards() ? range.first() : range.last());
            if (isComplete ? !isAtEnd : !scan.hasMore()) {
                throw new CommandRejectedException(
                        "ERR entries of stream %s were trimmed or erased during the reply"
                                .formatted(stream.id()));
            }
            out.writeFrames(entries);
            if (!isComplete) {
                gap.accept(
                        new EntryRangeRead(
                                stream, range.from(scan.next), count - (int) scan.taken));
            }
        } finally {
            entries.release();
        }
    }

    /** Visits the entries of a range in bounded steps. */
    private static final class Scan {
        private final ResolvedStream stream;
        private final ScanRange range;
        private final long count;
        private final ReadContext context;

        /** The version at which the next step begins, or {@link ScanRange#NO_MORE}. */
        private long next;

        private long declined = ScanRange.NO_MORE;
        private int steps;
        private long stepBytes;
        private long taken;

        /** The versions of the first and last entries taken, in scan order. */
        private long first = ScanRange.NO_MORE;

        private long last = ScanRange.NO_MORE;

        Scan(ResolvedStream stream, ScanRange range, long count, ReadContext context) {
            this.stream = stream;
            this.range = range;
            this.count = count;
            this.context = context;
            this.next = range.isBackwards() ? range.last() : range.first();
        }

        boolean hasMore() {
            return next != ScanRange.NO_MORE && taken < count;
        }

        /** Offers entries to a visitor. An entry that it declines begins the next step. */
        void step(EventVisitor visitor) throws IOException {
            ReadContext.checkLongRunningRead(steps++);
            declined = ScanRange.NO_MORE;
            stepBytes = 0;
            long resume =
                    context.reader()
                            .scanStream(
                                    stream.id(),
                                    stream.key(),
                                    range.from(next),
                                    Math.min(count - taken, ScanRange.MAX_LOOKED_AT),
                                    stream.watermark(),
                                    event -> offer(event, visitor));
            next = declined == ScanRange.NO_MORE ? resume : declined;
        }

        private boolean offer(EventView event, EventVisitor visitor) {
            // Skip erased XADD entries. Other erased events stay visible, marked as erased.
            if (event.isErased() && EntryFieldsCodec.isEntry(event)) {
                return true;
            }
            if (!visitor.onEvent(event)) {
                declined = event.streamVersion();
                return false;
            }
            last = event.streamVersion();
            first = taken++ == 0 ? last : first;
            stepBytes += event.payloadLengthBytes();
            return stepBytes < STEP_BYTES;
        }

        ScanRange takenRange() {
            return new ScanRange(
                    Math.min(first, last),
                    Math.max(first, last),
                    range.isBackwards(),
                    range.selection());
        }
    }
}
