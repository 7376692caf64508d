package io.sierra.bench.load;

import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.StreamId;
import java.util.SplittableRandom;

/**
 * A deterministic data set that maps event numbers to streams and ids, so that a benchmark knows a
 * store's content.
 *
 * <p>Each stream has {@value #EVENTS_PER_STREAM} events. Streams are written round-robin, {@value
 * #WINDOW} at a time, so a stream's events are scattered, but not across the whole store. A store
 * with a multiple of {@value #WINDOW_EVENTS} events has only complete streams, so each request does
 * the same work at any store size.
 *
 * @param events number of events in the store, numbered from 0
 */
record BenchmarkDataset(long events) {
    static final int EVENTS_PER_STREAM = 4;
    private static final int WINDOW = 2_500;
    private static final int WINDOW_EVENTS = WINDOW * EVENTS_PER_STREAM;
    private static final long TIME_MILLIS = 1_700_000_000_000L;

    /** Number of streams with events; all but the last few have {@value #EVENTS_PER_STREAM}. */
    long streams() {
        long whole = events / WINDOW_EVENTS * WINDOW;
        return whole + Math.min(WINDOW, events - whole * EVENTS_PER_STREAM);
    }

    static long streamOf(long event) {
        return event / WINDOW_EVENTS * WINDOW + event % WINDOW_EVENTS % WINDOW;
    }

    static String streamName(long stream) {
        return "order-" + stream;
    }

    /** Returns an event's id, in the format of server-generated ids. */
    static EventId eventId(long event) {
        int hash = StreamId.of(streamName(streamOf(event))).defaultPartitionKey().hash();
        return EventId.generate(TIME_MILLIS, hash, new SplittableRandom(event));
    }
}
