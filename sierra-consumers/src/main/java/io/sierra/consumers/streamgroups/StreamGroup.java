package io.sierra.consumers.streamgroups;

import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The state of one Redis Streams ({@code XREADGROUP}) consumer group: its consumers, its delivery
 * position and its unacknowledged entries. It changes only by applying the requests in the {@link
 * GroupRequestLog}, apart from the times at which consumers last polled.
 */
public final class StreamGroup {
    private final PendingEntriesList pending = new PendingEntriesList();
    private final NavigableMap<String, Consumer> consumers = new TreeMap<>();

    /** When each consumer last polled on this node and got nothing. Such polls are not logged. */
    private final Map<String, Poll> polls = new HashMap<>();

    private long consumerBytes;
    private GroupDeliveryPosition position;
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

    StreamGroup(GroupDeliveryPosition position, long epoch, long dropped, long sweptHour) {
        this.position = position;
        this.epoch = epoch;
        this.dropped = dropped;
        this.sweptHour = sweptHour;
    }

    public PendingEntriesList pending() {
        return pending;
    }

    /** Returns the consumers by name. Callers must not modify the map. */
    public NavigableMap<String, Consumer> consumers() {
        return consumers;
    }

    public GroupDeliveryPosition position() {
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
        return consumerBytes + (pending.size() * GroupHeapEstimator.PENDING_BYTES);
    }

    /** Returns the group's own copy of a consumer's name, for pending entries to share. */
    String sharedName(String name) {
        Consumer known = consumers.get(name);
        return known == null ? name : known.name();
    }

    void put(Consumer consumer) {
        if (consumers.put(consumer.name(), consumer) == null) {
            consumerBytes += GroupHeapEstimator.ofConsumer(consumer.name());
        }
    }

    void remove(String consumer) {
        if (consumers.remove(consumer) != null) {
            consumerBytes -= GroupHeapEstimator.ofConsumer(consumer);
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

    void moveTo(GroupDeliveryPosition newPosition) {
        position = newPosition;
    }

    void setTo(GroupDeliveryPosition newPosition, long newEpoch) {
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
