package io.sierra.server.streams;

import java.util.NavigableMap;
import java.util.TreeMap;

/** State of a group on a stream. Only a {@link GroupChange} changes it. */
public final class StreamGroup {
    private final PendingList pending = new PendingList();
    private final NavigableMap<String, Consumer> consumers = new TreeMap<>();
    private Position position;
    private long epoch;
    private long dropped;
    private long sweptHour;

    /**
     * A consumer.
     *
     * @param seenMillis time of its last stored request
     * @param activeMillis time at which it last got an entry, or {@link #NEVER}
     */
    public record Consumer(String name, long seenMillis, long activeMillis) {
        /** Time of what has not happened. */
        public static final long NEVER = -1;
    }

    StreamGroup(Position position, long epoch, long dropped, long sweptHour) {
        this.position = position;
        this.epoch = epoch;
        this.dropped = dropped;
        this.sweptHour = sweptHour;
    }

    /** Its pending entries. */
    public PendingList pending() {
        return pending;
    }

    /** Its consumers by name; not to be changed. */
    public NavigableMap<String, Consumer> consumers() {
        return consumers;
    }

    /** Its position in the stream. */
    public Position position() {
        return position;
    }

    /** Version of the event that created the group or last set its position. */
    public long epoch() {
        return epoch;
    }

    /** Number of pending entries that have left because they were erased or trimmed. */
    long dropped() {
        return dropped;
    }

    /** Hour since 1970 in which unused consumers were last forgotten. */
    long sweptHour() {
        return sweptHour;
    }

    void moveTo(Position further) {
        position = further;
    }

    void setTo(Position any, long newEpoch) {
        position = any;
        epoch = newEpoch;
    }

    void onDropped(long count) {
        dropped += count;
    }

    void onSwept(long hour) {
        sweptHour = hour;
    }
}
