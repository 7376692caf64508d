package io.sierra.storage.read;

import io.sierra.storage.resources.HeapBudgetPlan.Share;
import java.nio.charset.StandardCharsets;
import java.time.LocalDate;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/** Accumulates {@link EventCounts}. Not thread-safe. */
public final class EventCountAccumulator {
    private static final long NANOS_PER_DAY = TimeUnit.DAYS.toNanos(1);

    /** Maximum number of groups. Beyond this, event names are effectively unique ids. */
    private static final int MAX_GROUPS = 100_000;

    /** Approximate memory use of a group, excluding its name. */
    private static final int GROUP_BYTES = 80;

    private static final long MAX_BYTES = Share.GROUPS_PER_COUNT.limitBytes();

    private final TreeMap<String, Long> groups = new TreeMap<>();
    private long groupBytes;

    /** The number of groups that last fitted, once there were too many; otherwise 0. */
    private int exceededGroups;

    private long streams;
    private long events;

    /** Returns the UTC day of a timestamp, counted from 1970-01-01. */
    public static long epochDayOf(long timestampNanos) {
        return Math.floorDiv(timestampNanos, NANOS_PER_DAY);
    }

    public void add(long moreStreams, long moreEvents) {
        streams += moreStreams;
        events += moreEvents;
    }

    /** Adds to the count of the events with a given UTF-8 name. */
    public void addCountForName(byte[] name, long count) {
        addGroup(new String(name, StandardCharsets.UTF_8), count);
    }

    /** Adds to the count of a day, given as a result of {@link #epochDayOf}. */
    public void addCountForDay(long day, long count) {
        addGroup(LocalDate.ofEpochDay(day).toString(), count);
    }

    public void add(EventCounts counts) {
        add(counts, 1);
    }

    public void subtract(EventCounts counts) {
        add(counts, -1);
    }

    private void add(EventCounts counts, int sign) {
        add(sign * counts.streams(), sign * counts.events());
        counts.groups().forEach((group, count) -> addGroup(group, sign * count));
    }

    private void addGroup(String group, long count) {
        int before = groups.size();
        groups.merge(group, count, (old, more) -> old + more == 0 ? null : old + more);
        groupBytes += (long) (groups.size() - before) * (GROUP_BYTES + group.length());
        if (groups.size() > MAX_GROUPS || groupBytes > MAX_BYTES) {
            exceededGroups = before;
            groupBytes = 0;
            groups.clear();
        }
    }

    /**
     * Returns the totals; throws {@link CountTooExpensiveException} if there are too many groups.
     */
    public EventCounts counts() throws CountTooExpensiveException {
        if (exceededGroups > 0) {
            throw new CountTooExpensiveException(
                    "cannot count by name: the events have more than %d distinct names"
                            .formatted(exceededGroups));
        }
        return new EventCounts(streams, events, groups);
    }
}
