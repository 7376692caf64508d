package io.sierra.server.commands.events;

import io.netty.buffer.ByteBufUtil;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.connection.ReadContext;
import io.sierra.server.resp.EventReplies;
import io.sierra.server.resp.EventReplyFormat;
import io.sierra.server.resp.RespBuffer;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import java.util.List;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The parameters of an ESCAN or EPSCAN, which reads one page of events.
 *
 * @param range the stream versions or partition sequences to read
 * @param count maximum number of events, capped at 2^63 - 1; may be 0 only without a filter
 * @param previewBytes length at which metadata and payload are truncated, or {@link #WHOLE}
 * @param fields the form of each event in the reply
 * @param prefixes the alternative stream prefixes of an EPSCAN; empty for all streams
 */
record ScanRequest(
        ScanRange range,
        long count,
        int previewBytes,
        EventReplyFormat fields,
        List<byte[]> prefixes) {
    /** The value of {@link #previewBytes} that disables truncation. */
    static final int WHOLE = -1;

    /** Bytes reserved for the reply's {@code next} field. */
    private static final int NEXT_BYTES = 32;

    ScanRequest {
        if (count == 0 && !(range.selection().isEverything() && prefixes.isEmpty())) {
            // An empty page would return its own start as the next position, so clients would loop.
            throw ArgumentCursor.invalidArgument("number 0 must not be less than 1");
        }
    }

    /** Reads events into a page and returns the next position, or {@link ScanRange#NO_MORE}. */
    interface PageReader {
        long read(ReplyPageWriter page) throws IOException;

        /** Returns the fields that follow the events, or null. Called after {@link #read}. */
        default @Nullable ScanReplyTrailer trailer() throws IOException {
            return null;
        }
    }

    long start() {
        return range.isBackwards() ? range.last() : range.first();
    }

    /** Writes the reply. {@code position} returns an event's position in the scanned range. */
    void answer(
            ReadContext context,
            ToLongFunction<EventView> position,
            RespWriter out,
            PageReader pageReader)
            throws IOException {
        RespBuffer events = context.newPageBuffer();
        try {
            ReplyPageWriter page =
                    new ReplyPageWriter(
                            events,
                            out.version(),
                            context.pageBytes(),
                            context.longFromBytes(),
                            position,
                            previewBytes,
                            fields);
            if (fields.isJson()) {
                ByteBufUtil.writeAscii(events.bytes(), "{\"events\":[");
            }
            long rest = pageReader.read(page);
            long next = page.firstOmitted() == ScanRange.NO_MORE ? rest : page.firstOmitted();
            ScanReplyTrailer trailer = pageReader.trailer();
            if (fields.isJson()) {
                writeJson(events, next, trailer, out);
            } else {
                writeMap(events, page.eventCount(), next, trailer, out);
            }
        } finally {
            events.release();
        }
    }

    boolean includesNext() {
        return !range.selection().isEverything() || !prefixes.isEmpty();
    }

    private void writeJson(
            RespBuffer events, long next, @Nullable ScanReplyTrailer trailer, RespWriter out) {
        boolean more = next != ScanRange.NO_MORE;
        String end = includesNext() ? ",\"next\":" + (more ? next : "null") : "";
        if (trailer != null) {
            end += trailer.toJson();
        }
        ByteBufUtil.writeAscii(events.bytes(), "],\"has_more\":" + more + end + "}");
        out.reserve(events.bytes().readableBytes() + NEXT_BYTES);
        out.writeBulkString(events);
    }

    private void writeMap(
            RespBuffer events,
            int eventCount,
            long next,
            @Nullable ScanReplyTrailer trailer,
            RespWriter out) {
        boolean includesNext = includesNext();
        int laterFields =
                (includesNext ? 1 : 0) + (trailer == null ? 0 : ScanReplyTrailer.FIELD_COUNT);
        int laterBytes =
                (includesNext ? NEXT_BYTES : 0)
                        + (trailer == null ? 0 : ScanReplyTrailer.MAX_BYTES);
        EventReplies.writePageHeader(next != ScanRange.NO_MORE, eventCount, laterFields, out);
        out.reserve(events.bytes().readableBytes() + laterBytes);
        out.writeFrames(events);
        if (includesNext) {
            EventReplies.writeNextPosition(next, out);
        }
        if (trailer != null) {
            trailer.write(out);
        }
    }
}
