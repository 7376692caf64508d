package io.sierra.cluster.sim;

import java.util.PriorityQueue;

/** A discrete-event scheduler; actions that are due at the same time run in submission order. */
public final class VirtualTimeScheduler {
    private final PriorityQueue<Event> events = new PriorityQueue<>();
    private long now;
    private long eventNumber;

    private record Event(long at, long number, Runnable action) implements Comparable<Event> {
        @Override
        public int compareTo(Event other) {
            return at != other.at ? Long.compare(at, other.at) : Long.compare(number, other.number);
        }
    }

    /** Returns the current time, in whatever unit the caller uses. */
    public long now() {
        return now;
    }

    public void after(long delay, Runnable action) {
        events.add(new Event(now + delay, eventNumber++, action));
    }

    /** Advances the time, running each due action followed by {@code afterEach}. */
    public void pass(long duration, Runnable afterEach) {
        long end = now + duration;
        while (!events.isEmpty() && events.element().at() <= end) {
            Event event = events.remove();
            now = event.at();
            event.action().run();
            afterEach.run();
        }
        now = end;
    }
}
