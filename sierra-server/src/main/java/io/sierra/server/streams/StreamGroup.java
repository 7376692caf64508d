package io.sierra.server.streams;

import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The state of one {@code XREADGROUP} consumer group. Only the request log changes it, apart from
 * the times of polls.
 */
public final class StreamGroup {
    private final PendingList pending = new PendingList();
    private final NavigableMap<String, Consumer> consumers = new TreeMap<>();

    /** When each consumer last polled on this node and got nothing. Such polls are not logged. */
    private final Map<String, Poll> polls = new HashMap<>();

    private long consumerBytes;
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

    /** Mutable, because storing a new object in old state is costly for the garbage collector. */
    private static final class Poll {
        private long millis;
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

    /** Returns the estimated memory use of the consumers and the pending entries. */
    long contentBytes() {
        return consumerBytes + (pending.size() * StateSizes.PENDING_BYTES);
    }

    /** Returns the group's own copy of a consumer's name, for pending entries to share. */
    String sharedName(String name) {
        Consumer known = consumers.get(name);
        return known == null ? name : known.name();
    }

    void put(Consumer consumer) {
        if (consumers.put(consumer.name(), consumer) == null) {
            consumerBytes += StateSizes.ofConsumer(consumer.name());
        }
    }

    void remove(String consumer) {
        if (consumers.remove(consumer) != null) {
            consumerBytes -= StateSizes.ofConsumer(consumer);
            polls.remove(consumer);
        }
    }

    /** Records a poll. Returns false if there is no such consumer. */
    boolean onPoll(String consumer, long nowMillis) {
        Poll poll = polls.get(consumer);
        if (poll == null) {
            Consumer known = consumers.get(consumer);
            if (known == null) {
                return false;
            }
            poll = new Poll();
            polls.put(known.name(), poll);
        }
        poll.millis = nowMillis;
        return true;
    }

    long polledMillis(String consumer) {
        Poll poll = polls.get(consumer);
        return poll == null ? 0 : poll.millis;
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
