package io.sierra.server.cli.transfer;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.internal.SystemStreamKind;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Reads the selected events of one scan, and buffers a bounded number of bytes. */
final class ScanCursor {
    private static final int MAX_PAGE_EVENTS = 1_000;

    /** An estimate of the heap that a parsed event takes, without its payload and metadata. */
    private static final int EVENT_BYTES = 2_000;

    /** The sort time of an event that waits for no other scan. */
    private static final long AT_ONCE = Long.MIN_VALUE;

    /** Selects the events of a page. Receives each event once, in the order of its scan. */
    interface Selector {
        List<RespValue.Dictionary> select(ExportScanSpec scan, List<RespValue.Dictionary> page)
                throws IOException;
    }

    /** A selected event; {@code event} is null if it is too large to wait in the buffer. */
    private record Entry(long sortNanos, long position, RespValue.@Nullable Dictionary event) {}

    private final ExportScanSpec scan;
    private final ReconnectingClient link;
    private final Selector selector;
    private final long maxBytes;
    private final boolean readsFractions;
    private final Deque<Entry> buffer = new ArrayDeque<>();
    private int pageEvents;
    private long next;
    private boolean hasMore = true;

    ScanCursor(
            ExportScanSpec scan,
            ReconnectingClient link,
            Selector selector,
            long maxBytes,
            boolean readsFractions) {
        this.scan = scan;
        this.pageEvents = Math.clamp(maxBytes / 2 / EVENT_BYTES, 1, MAX_PAGE_EVENTS);
        this.link = link;
        this.selector = selector;
        this.maxBytes = maxBytes;
        this.readsFractions = readsFractions;
    }

    boolean hasNext() throws IOException {
        while (buffer.isEmpty() && hasMore) {
            readPage();
        }
        return !buffer.isEmpty();
    }

    long sortNanos() {
        return buffer.element().sortNanos;
    }

    /** Returns the next event, or null if the event has expired since it was selected. */
    RespValue.@Nullable Dictionary take() throws IOException {
        Entry entry = buffer.remove();
        return entry.event != null
                ? entry.event
                : StreamRef.eventsOf(link.call(scan.eventAt(entry.position))).stream()
                        .findFirst()
                        .orElse(null);
    }

    private void readPage() throws IOException {
        RespValue.Dictionary reply = link.call(scan.page(next, pageEvents)).asDictionary();
        List<RespValue.Dictionary> page = StreamRef.eventsOf(reply);
        hasMore = reply.get("has_more").equals(new RespValue.Bool(true));
        if (reply.entries().get("next") instanceof RespValue.Int(long resumed)) {
            next = resumed;
        } else if (!page.isEmpty()) {
            next = page.getLast().number(scan.position()) + 1;
        } else if (hasMore) {
            throw new IOException(
                    "the server reports more events after position " + next + " but returns none");
        }
        if (page.isEmpty()) {
            return;
        }
        List<RespValue.Dictionary> selected = selector.select(scan, page);
        Map<Long, Integer> fractions =
                readsFractions ? StoredFractions.of(selected, link) : Map.of();
        long bytes = 0;
        for (RespValue.Dictionary event : selected) {
            long position = event.number(scan.position());
            long nanos =
                    TimeUnit.MILLISECONDS.toNanos(event.number("timestamp"))
                            + fractions.getOrDefault(position, 0);
            // A merge would never end if applications wrote faster than it reads.
            boolean isOutrun = position > 2 * scan.events() + MAX_PAGE_EVENTS;
            boolean waits =
                    !isOutrun && !SystemStreamKind.Reader.FEED.omits(event.text("stream_id"));
            bytes += EVENT_BYTES + event.bytes("payload").length + event.bytes("metadata").length;
            buffer.add(
                    new Entry(waits ? nanos : AT_ONCE, position, bytes > maxBytes ? null : event));
        }
        pageEvents = Math.clamp(page.size() * (maxBytes / 4 * 3) / (bytes + 1), 1, MAX_PAGE_EVENTS);
    }
}
