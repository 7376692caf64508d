package io.sierra.server.info;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;

/**
 * Counts the connections that are subscribed to each pub/sub channel or pattern, for {@code
 * PUBSUB}. Thread-safe.
 */
public final class ChannelSubscriberCounts {
    private final ConcurrentMap<ByteBuffer, Integer> users = new ConcurrentHashMap<>();

    ChannelSubscriberCounts() {}

    /** Adds a subscriber. The buffer is retained and must not be modified. */
    public void add(ByteBuffer name) {
        users.merge(name, 1, Integer::sum);
    }

    public void remove(ByteBuffer name) {
        users.computeIfPresent(name, (_, count) -> count == 1 ? null : count - 1);
    }

    public List<ByteBuffer> names() {
        return List.copyOf(users.keySet());
    }

    public int subscriberCount(ByteBuffer name) {
        return users.getOrDefault(name, 0);
    }

    public int channelCount() {
        return users.size();
    }
}
