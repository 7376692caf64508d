package io.sierra.client.test;

import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The events of one stream (by version) or one partition (by sequence) in the in-memory test store.
 * Expired events leave gaps.
 */
final class InMemoryEventLog {
    private final NavigableMap<Long, InMemoryEvent> events = new TreeMap<>();
    private long end;
    private long generationStart;
    private long latestRemovedMillis = -1;
    private long lastTrim = -1;

    /** Returns the version or sequence that the next event will get. */
    long end() {
        return end;
    }

    /** Returns the first version of the stream's current generation. */
    long generationStart() {
        return generationStart;
    }

    void endGeneration() {
        generationStart = end;
    }

    /** Returns the latest timestamp of all events trimmed from this stream, or -1. */
    long latestRemovedMillis() {
        return latestRemovedMillis;
    }

    /** Returns the version in {@code $erased} of the stream's latest trim, or -1. */
    long lastTrim() {
        return lastTrim;
    }

    void onTrim(long number, long latestMillis) {
        lastTrim = number;
        latestRemovedMillis = latestMillis;
    }

    void put(long number, InMemoryEvent event) {
        events.put(number, event);
        end = Math.max(end, number + 1);
    }

    void remove(long number) {
        events.remove(number);
    }

    boolean isEmpty() {
        return events.isEmpty();
    }

    List<InMemoryEvent> events() {
        return List.copyOf(events.values());
    }

    /** Returns the event at this position, or null. */
    @Nullable InMemoryEvent at(long number) {
        return events.get(number);
    }

    /** Returns the first position at or after {@code number} whose event exists or is to come. */
    long firstFrom(long number) {
        Long found = events.ceilingKey(number);
        return found == null ? Math.max(number, end) : found;
    }

    /** Returns the last position at or before {@code number} that has an event, or -1. */
    long lastUpTo(long number) {
        Long found = events.floorKey(number);
        return found == null ? -1 : found;
    }
}
