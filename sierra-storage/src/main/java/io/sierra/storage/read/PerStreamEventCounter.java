package io.sierra.storage.read;

import io.sierra.protocol.event.EventGrouping;
import java.io.IOException;

/**
 * Counts events by listing the streams, and reads their events if the count is grouped. The cost
 * grows with the number of streams, so this is meant for counts with a prefix.
 */
final class PerStreamEventCounter {
    /** Page size for listing. Exceeds what the buckets return, so that no results are discarded. */
    private static final int PAGE_STREAMS = 50_000;

    /** Maximum number of events that a grouped count reads. */
    private static final long MAX_READ = 1_000_000;

    /** Events to read before honouring a cancellation; a half-closed client may still read. */
    private static final long MIN_READ_BEFORE_CANCEL = 1_000;

    private static final byte[] FROM_START = {};

    private final EventReader reader;
    private final long[] watermarks;
    private long eventsRead;

    /** Creates a counter. {@code watermarks} is indexed by partition id; 0 excludes a partition. */
    PerStreamEventCounter(EventReader reader, long[] watermarks) {
        this.reader = reader;
        this.watermarks = watermarks;
    }

    EventCounts count(byte[] prefix, EventGrouping by) throws IOException {
        if (by != EventGrouping.NONE) {
            long events = reader.countEvents(prefix, EventGrouping.NONE, watermarks).events();
            if (events > MAX_READ) {
                throw new CountTooExpensiveException(
                        "this count has to read the events of the matching streams, which is limited to %d events, but they have %d: use a longer prefix, or count without grouping"
                                .formatted(MAX_READ, events));
            }
        }
        EventCountAccumulator tally = new EventCountAccumulator();
        StreamNameRange rest = new StreamNameRange(prefix, FROM_START);
        boolean hasMore = true;
        while (hasMore) {
            StreamListPage page = reader.listStreams(rest, PAGE_STREAMS, watermarks);
            for (ListedStream stream : page.streams()) {
                tally.add(1, by == EventGrouping.NONE ? stream.events() : read(stream, by, tally));
            }
            hasMore = page.hasMore();
            if (hasMore) {
                ReadCancellation.throwIfCancelled();
                rest = rest.after(page.resumeAfter().orElseThrow().utf8());
            }
        }
        return tally.counts();
    }

    /** Adds a stream's events to their groups, and returns the number of events. */
    private long read(ListedStream stream, EventGrouping by, EventCountAccumulator tally)
            throws IOException {
        long before = eventsRead;
        var _ =
                reader.scanStream(
                        stream.streamId(),
                        stream.partitionKey(),
                        /* firstVersion= */ 0,
                        Long.MAX_VALUE,
                        Long.MAX_VALUE,
                        watermarks[stream.partitionId()],
                        event -> {
                            eventsRead++;
                            add(event, by, tally);
                            return eventsRead <= MIN_READ_BEFORE_CANCEL
                                    || !ReadCancellation.isCancelled();
                        });
        if (eventsRead > MIN_READ_BEFORE_CANCEL) {
            ReadCancellation.throwIfCancelled();
        }
        return eventsRead - before;
    }

    private static void add(EventView event, EventGrouping by, EventCountAccumulator tally) {
        switch (by) {
            case NONE -> {}
            case NAME -> tally.addCountForName(event.storedName(), 1);
            case DAY ->
                    tally.addCountForDay(
                            EventCountAccumulator.epochDayOf(event.timestampNanos()), 1);
        }
    }
}
