package io.sierra.storage.read;

import java.nio.charset.StandardCharsets;
import java.time.LocalDate;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/** Adds up {@link EventCounts}. For one thread. */
public final class EventTally {
    private static final long NANOS_PER_DAY = TimeUnit.DAYS.toNanos(1);

    /** Limit of groups: a store with more has names that are as good as ids. */
    private static final int MAX_GROUPS = 100_000;

    private final TreeMap<String, Long> groups = new TreeMap<>();
    private boolean hasTooManyGroups;
    private long streams;
    private long events;

    /** The day of a time in UTC, counted from 1970-01-01. */
    public static long dayOf(long timestampNanos) {
        return Math.floorDiv(timestampNanos, NANOS_PER_DAY);
    }

    /** Adds streams and events. */
    public void add(long moreStreams, long moreEvents) {
        streams += moreStreams;
        events += moreEvents;
    }

    /** Adds to the number of events with this name, which is UTF-8. */
    public void addName(byte[] name, long count) {
        addGroup(new String(name, StandardCharsets.UTF_8), count);
    }

    /**
     * Adds to the number of events of a day.
     *
     * @param day see {@link #dayOf}
     */
    public void addDay(long day, long count) {
        addGroup(LocalDate.ofEpochDay(day).toString(), count);
    }

    /** Adds the counts of other streams. */
    public void add(EventCounts counts) {
        add(counts, 1);
    }

    /** Subtracts the counts of streams that are not wanted after all. */
    public void subtract(EventCounts counts) {
        add(counts, -1);
    }

    private void add(EventCounts counts, int sign) {
        add(sign * counts.streams(), sign * counts.events());
        counts.groups().forEach((group, count) -> addGroup(group, sign * count));
    }

    private void addGroup(String group, long count) {
        groups.merge(group, count, (old, more) -> old + more == 0 ? null : old + more);
        if (groups.size() > MAX_GROUPS) {
            hasTooManyGroups = true;
            groups.clear();
        }
    }

    /**
     * The sum so far.
     *
     * @throws CountRefusedException if there are too many groups to tell
     */
    public EventCounts counts() throws CountRefusedException {
        if (hasTooManyGroups) {
            throw new CountRefusedException(
                    "cannot count by name: the events have more than %d distinct names"
                            .formatted(MAX_GROUPS));
        }
        return new EventCounts(streams, events, groups);
    }
}
