package io.sierra.client.test;

import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The events of a stream or a partition, by their versions or sequences. Some may have expired. */
final class MemoryLog {
    private final NavigableMap<Long, MemoryEvent> events = new TreeMap<>();
    private long end;
    private long lifeStart;
    private long latestRemovedMillis = -1;
    private long lastTrim = -1;

    /** Number of the next event. */
    long end() {
        return end;
    }

    /** Version at which the present life of a stream begins. */
    long lifeStart() {
        return lifeStart;
    }

    void endLife() {
        lifeStart = end;
    }

    /** Latest timestamp among the events that trims of this stream have removed, or -1. */
    long latestRemovedMillis() {
        return latestRemovedMillis;
    }

    /** Version in {@code $erased} of the stream's newest trim, or -1. */
    long lastTrim() {
        return lastTrim;
    }

    void onTrim(long number, long latestMillis) {
        lastTrim = number;
        latestRemovedMillis = latestMillis;
    }

    /** Adds or replaces an event. */
    void put(long number, MemoryEvent event) {
        events.put(number, event);
        end = Math.max(end, number + 1);
    }

    void remove(long number) {
        events.remove(number);
    }

    boolean isEmpty() {
        return events.isEmpty();
    }

    List<MemoryEvent> events() {
        return List.copyOf(events.values());
    }

    /** The event with this number; null if there is none. */
    @Nullable MemoryEvent at(long number) {
        return events.get(number);
    }

    /** The first number from this one on that has not expired; it may have no event yet. */
    long firstFrom(long number) {
        Long found = events.ceilingKey(number);
        return found == null ? Math.max(number, end) : found;
    }

    /** The last number up to this one that has an event, or -1. */
    long lastUpTo(long number) {
        Long found = events.floorKey(number);
        return found == null ? -1 : found;
    }
}
