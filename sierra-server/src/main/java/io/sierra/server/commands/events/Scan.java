package io.sierra.server.commands.events;

import io.netty.buffer.Unpooled;
import io.sierra.server.commands.Words;
import io.sierra.server.connection.ReadContext;
import io.sierra.server.resp.EventReplies;
import io.sierra.server.resp.Frames;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import java.util.function.ToLongFunction;

/**
 * A page of events that ESCAN or EPSCAN asks for.
 *
 * @param range of versions or sequences
 * @param count most events to return, 0 only if none are left out; a u64 on the wire, cut to 2^63 -
 *     1
 * @param previewBytes most bytes of metadata and payload to return, or {@link #WHOLE}
 */
record Scan(ScanRange range, long count, int previewBytes) {
    /** Value of {@link #previewBytes} if events are wanted as they are. */
    static final int WHOLE = -1;

    /** Room for the position where a scan goes on. */
    private static final int NEXT_BYTES = 32;

    Scan {
        if (count == 0 && !range.selection().isEverything()) {
            // Such a page would name its own start as the place to go on at, for ever.
            throw Words.invalidArgument("number 0 must not be less than 1");
        }
    }

    /** Visits the events of a page; returns where there are more, or {@link ScanRange#NO_MORE}. */
    interface Visit {
        long read(PageWriter page) throws IOException;
    }

    /** Version or sequence where the scan begins. */
    long start() {
        return range.isBackwards() ? range.last() : range.first();
    }

    /**
     * Answers the scan.
     *
     * @param position of an event in the range
     */
    void answer(
            ReadContext context, ToLongFunction<EventView> position, RespWriter out, Visit visit)
            throws IOException {
        Frames events = context.newFrames();
        try {
            PageWriter page =
                    new PageWriter(
                            events,
                            out.version(),
                            context.pageBytes(),
                            context.longFromBytes(),
                            position,
                            previewBytes);
            long rest = visit.read(page);
            long next = page.cutAt() == ScanRange.NO_MORE ? rest : page.cutAt();
            boolean tellsNext = !range.selection().isEverything();
            if (tellsNext) {
                EventReplies.selectedPage(next, page.count(), out);
            } else {
                boolean more = next != ScanRange.NO_MORE;
                EventReplies.page(more, page.count(), Unpooled.EMPTY_BUFFER, out);
            }
            out.reserve(events.bytes().readableBytes() + (tellsNext ? NEXT_BYTES : 0));
            out.frames(events);
            if (tellsNext) {
                EventReplies.next(next, out);
            }
        } finally {
            events.release();
        }
    }
}
