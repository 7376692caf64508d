package io.sierra.storage.read;

import io.sierra.protocol.event.EventGrouping;
import java.io.IOException;

/**
 * Counts events one stream after the other. The time grows with the number of streams, and to group
 * the events means to read them: this is for requests about a part of the streams.
 */
final class PerStreamEventCounter {
    /** Streams that are listed at once: more than each bucket gives, so that none lists in vain. */
    private static final int PAGE_STREAMS = 50_000;

    /** Most events that are read to be grouped. */
    private static final long MAX_READ = 1_000_000;

    /** Events that are read even for a client that has closed its side: it may still listen. */
    private static final long ALWAYS_READ = 1_000;

    private static final byte[] NOTHING = {};

    private final EventReader reader;
    private final long[] watermarks;
    private long eventsRead;

    /**
     * Counts what this reader shows.
     *
     * @param watermarks of all partitions, by their id; 0 if its streams are not wanted
     */
    PerStreamEventCounter(EventReader reader, long[] watermarks) {
        this.reader = reader;
        this.watermarks = watermarks;
    }

    EventCounts count(byte[] prefix, EventGrouping by) throws IOException {
        if (by != EventGrouping.NONE) {
            long events = reader.countEvents(prefix, EventGrouping.NONE, watermarks).events();
            if (events > MAX_READ) {
                throw new CountRefusedException(
                        "this count has to read the events of the matching streams, which is limited to %d events, but they have %d"
                                .formatted(MAX_READ, events));
            }
        }
        EventTally tally = new EventTally();
        StreamRange rest = new StreamRange(prefix, NOTHING);
        boolean hasMore = true;
        while (hasMore) {
            StreamPage page = reader.listStreams(rest, PAGE_STREAMS, watermarks);
            for (ListedStream stream : page.streams()) {
                tally.add(1, by == EventGrouping.NONE ? stream.events() : read(stream, by, tally));
            }
            hasMore = page.hasMore();
            if (hasMore) {
                LongRead.requireWanted();
                rest = rest.after(page.goesOnAfter().orElseThrow().utf8());
            }
        }
        return tally.counts();
    }

    /** Groups the events of a stream; returns their number. */
    private long read(ListedStream stream, EventGrouping by, EventTally tally) throws IOException {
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
                            return eventsRead <= ALWAYS_READ || !LongRead.isAbandoned();
                        });
        if (eventsRead > ALWAYS_READ) {
            LongRead.requireWanted();
        }
        return eventsRead - before;
    }

    private static void add(EventView event, EventGrouping by, EventTally tally) {
        switch (by) {
            case NONE -> {}
            case NAME -> tally.addName(event.storedName(), 1);
            case DAY -> tally.addDay(EventTally.dayOf(event.timestampNanos()), 1);
        }
    }
}
