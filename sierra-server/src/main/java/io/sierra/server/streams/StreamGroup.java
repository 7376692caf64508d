package io.sierra.server.streams;

import java.util.NavigableMap;
import java.util.TreeMap;

/** The state of one {@code XREADGROUP} consumer group. Only the request log changes it. */
public final class StreamGroup {
    private final PendingList pending = new PendingList();
    private final NavigableMap<String, Consumer> consumers = new TreeMap<>();
    private Position position;
    private long epoch;
    private long dropped;
    private long sweptHour;

    /**
     * A consumer of the group.
     *
     * @param seenMillis time of the consumer's last stored request
     * @param activeMillis time of the consumer's last delivery, or {@link #NEVER}
     */
    public record Consumer(String name, long seenMillis, long activeMillis) {
        /** The {@code activeMillis} of a consumer that has never received an entry. */
        public static final long NEVER = -1;
    }

    StreamGroup(Position position, long epoch, long dropped, long sweptHour) {
        this.position = position;
        this.epoch = epoch;
        this.dropped = dropped;
        this.sweptHour = sweptHour;
    }

    public PendingList pending() {
        return pending;
    }

    /** Returns the consumers by name. Callers must not modify the map. */
    public NavigableMap<String, Consumer> consumers() {
        return consumers;
    }

    public Position position() {
        return position;
    }

    /** Returns the log version at which the group was created or its position last set. */
    public long epoch() {
        return epoch;
    }

    /** Returns how many entries left the pending list because they were erased or trimmed. */
    long dropped() {
        return dropped;
    }

    /** Returns the hour, counted from 1970, in which idle consumers were last removed. */
    long sweptHour() {
        return sweptHour;
    }

    void moveTo(Position newPosition) {
        position = newPosition;
    }

    void setTo(Position newPosition, long newEpoch) {
        position = newPosition;
        epoch = newEpoch;
    }

    void onDropped(long count) {
        dropped += count;
    }

    void onSwept(long hour) {
        sweptHour = hour;
    }
}
