package io.sierra.tools.remote;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.storage.segment.SequenceJump;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.agrona.collections.Long2LongHashMap;

/**
 * Reads the events of one stream or partition from a server page by page, as one input of the
 * {@link ScanMerger}. Buffers a bounded number of bytes.
 */
public final class ScanCursor {
    private static final int MAX_PAGE_EVENTS = 1_000;

    /** An estimate of the heap that a parsed event takes, without its payload and metadata. */
    private static final int EVENT_BYTES = 2_000;

    /** The sort time of an event that waits for no other scan. */
    private static final long AT_ONCE = Long.MIN_VALUE;

    public interface Delivery {
        void run() throws IOException;
    }

    private record Entry(long sortNanos, long position) {}

    private final ExportScanSpec scan;
    private final ReconnectingClient link;
    private final ScanMerger.Receiver receiver;
    private final long maxBytes;
    private final boolean readsFractions;
    private final Deque<Entry> buffer = new ArrayDeque<>();

    /**
     * The events of the last page that fit into the buffer, until {@link #prepare} turns them into
     * deliveries.
     */
    private final Deque<RespValue.Dictionary> unprepared = new ArrayDeque<>();

    private final Deque<Delivery> deliveries = new ArrayDeque<>();
    private int pageEvents;
    private long next;
    private boolean hasMore = true;

    /** The length of the jumps before {@link #next}, which restores have left. */
    private long jumped;

    /** True while the server applies {@link ExportScanSpec.Filters#untilDeadline()}. */
    private boolean isBeforeDeadline;

    private List<List<Object>> nextCommands = List.of();

    ScanCursor(
            ExportScanSpec scan,
            ReconnectingClient link,
            ScanMerger.Receiver receiver,
            long maxBytes,
            boolean readsFractions) {
        this.scan = scan;
        this.pageEvents = Math.clamp(maxBytes / 2 / EVENT_BYTES, 1, MAX_PAGE_EVENTS);
        this.link = link;
        this.receiver = receiver;
        this.maxBytes = maxBytes;
        this.readsFractions = readsFractions;
        this.isBeforeDeadline = !scan.filters().untilDeadline().isEmpty();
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

    boolean isBufferEmpty() {
        return buffer.isEmpty();
    }

    /** Returns the sort time at which a merge needs this scan's next page. */
    long refillNanos() {
        return hasMore && !buffer.isEmpty() ? buffer.getLast().sortNanos : Long.MAX_VALUE;
    }

    /** Returns the commands that the next page probably needs. */
    List<List<Object>> nextCommands() {
        return hasMore ? nextCommands : List.of();
    }

    /** Call after {@link #hasNext} has read a page. */
    void prepare() throws IOException {
        while (!unprepared.isEmpty()) {
            deliveries.add(receiver.prepare(unprepared.remove()));
        }
    }

    /** Delivers the next event, unless the event has expired since it was selected. */
    void deliverNext() throws IOException {
        Entry entry = buffer.remove();
        if (!deliveries.isEmpty()) {
            deliveries.remove().run();
            return;
        }
        // The rest of the page was too large to wait in the buffer.
        for (RespValue.Dictionary event :
                StreamRef.eventsOf(link.call(scan.eventAt(entry.position)))) {
            receiver.prepare(event).run();
        }
    }

    private List<Object> pageCommand() {
        return scan.page(next, pageEvents, isBeforeDeadline);
    }

    /** Returns the events of the next page, and moves the scan past them. */
    private List<RespValue.Dictionary> advance() throws IOException {
        RespValue.Dictionary reply = link.call(pageCommand()).asDictionary();
        List<RespValue.Dictionary> page = StreamRef.eventsOf(reply);
        hasMore = StreamRef.hasMore(reply);
        if (reply.entries().get("next") instanceof RespValue.Int(long resumed)) {
            next = resumed;
        } else if (!page.isEmpty()) {
            next = page.getLast().number(scan.position()) + 1;
        } else if (hasMore) {
            throw new IOException(
                    "the server reports more events after position " + next + " but returns none");
        }
        return isBeforeDeadline ? endAtFirstDeadline(page) : page;
    }

    /** Ends a page before its first deadline record, where the scan resumes with fewer filters. */
    private List<RespValue.Dictionary> endAtFirstDeadline(List<RespValue.Dictionary> page)
            throws IOException {
        for (int i = 0; i < page.size(); i++) {
            if (page.get(i).text("stream_id").startsWith(SystemStreamKind.DEADLINE_PREFIX)) {
                isBeforeDeadline = false;
                next = page.get(i).number(scan.position());
                hasMore = true;
                return page.subList(0, i);
            }
        }
        return page;
    }

    private void readPage() throws IOException {
        long first = next;
        List<RespValue.Dictionary> page = advance();
        long passed = (hasMore ? next : Math.max(next, scan.events())) - first;
        long skipped = passed < SequenceJump.MIN_LENGTH ? 0 : passed - page.size();
        jumped += skipped;
        receiver.onAdvance(passed - skipped);
        if (page.isEmpty()) {
            return;
        }
        List<RespValue.Dictionary> selected = receiver.select(scan, page);
        Long2LongHashMap fractions =
                SubMillisecondTimestampReader.of(readsFractions ? selected : List.of(), link);
        long bytes = 0;
        for (RespValue.Dictionary event : selected) {
            long position = event.number(scan.position());
            long nanos =
                    TimeUnit.MILLISECONDS.toNanos(event.number("timestamp"))
                            + fractions.getOrDefault(position, 0);
            // A merge would never end if applications wrote faster than it reads.
            boolean isOutrun = position - jumped > 2 * scan.count() + MAX_PAGE_EVENTS;
            boolean waits =
                    !isOutrun && !SystemStreamKind.Reader.FEED.omits(event.text("stream_id"));
            bytes += EVENT_BYTES + event.bytes("payload").length + event.bytes("metadata").length;
            buffer.add(new Entry(waits ? nanos : AT_ONCE, position));
            if (bytes <= maxBytes) {
                unprepared.add(event);
            }
        }
        boolean isDense = next == first + pageEvents && selected.size() == pageEvents;
        pageEvents = Math.clamp(page.size() * (maxBytes / 4 * 3) / (bytes + 1), 1, MAX_PAGE_EVENTS);
        nextCommands = new ArrayList<>();
        if (bytes <= maxBytes) { // a second page of large events may not fit into the heap
            nextCommands.add(pageCommand());
            if (readsFractions && isDense) {
                long partitionId = page.getFirst().number("partition_id");
                nextCommands.add(
                        SubMillisecondTimestampReader.command(
                                partitionId, next, next + pageEvents));
            }
        }
    }
}
