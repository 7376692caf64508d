package io.sierra.server.commands.subscriptions;

import io.sierra.server.info.ChannelSubscriberCounts;
import io.sierra.storage.concurrent.OwnedBy;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The channels or the patterns that one connection is subscribed to, in subscription order. */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
final class SubscribedChannelSet {
    /** Estimated memory overhead per name. */
    private static final int OVERHEAD_BYTES = 256;

    /** An event channel is also held in its push format and, for a pattern, in its filter. */
    private static final int COPIES = 3;

    private final ChannelSubscriberCounts serverCounts;
    private final Map<ByteBuffer, ChannelSubscription> names = new LinkedHashMap<>();
    private long heldBytes;

    /** Holds a name's subscription, which is null if the name never receives messages. */
    record ChannelSubscription(@Nullable ClientSubscription subscription) {
        boolean hasEnded() {
            return subscription != null && subscription.isCancelled();
        }
    }

    /** Creates an empty set that also reports its names to the server-wide counts. */
    SubscribedChannelSet(ChannelSubscriberCounts serverCounts) {
        this.serverCounts = serverCounts;
    }

    int count() {
        return names.size();
    }

    long heldBytes() {
        return heldBytes;
    }

    /** Returns true if the name is subscribed and its subscription has not ended. */
    boolean isActive(ByteBuffer name) {
        ChannelSubscription entry = names.get(name);
        return entry != null && !entry.hasEnded();
    }

    /** Adds or replaces a name. A replaced name keeps its position. */
    void put(ByteBuffer name, ChannelSubscription entry) {
        if (names.put(name, entry) == null) {
            serverCounts.add(name);
            heldBytes += bytesOf(name, entry);
        }
    }

    /** Removes a name and returns its subscription, or null if it had none. */
    @Nullable ClientSubscription remove(ByteBuffer name) {
        ChannelSubscription entry = names.remove(name);
        if (entry == null) {
            return null;
        }
        serverCounts.remove(name);
        heldBytes -= bytesOf(name, entry);
        return entry.subscription();
    }

    private static long bytesOf(ByteBuffer name, ChannelSubscription entry) {
        return OVERHEAD_BYTES + (entry.subscription() == null ? 1L : COPIES) * name.capacity();
    }

    List<ByteBuffer> all() {
        return List.copyOf(names.keySet());
    }
}
