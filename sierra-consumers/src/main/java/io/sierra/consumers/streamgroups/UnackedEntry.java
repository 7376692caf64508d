package io.sierra.consumers.streamgroups;

import org.jspecify.annotations.Nullable;

/**
 * A stream entry that a consumer group has delivered, but that is not yet acknowledged.
 *
 * @param consumer the owner; null after a nack, in which case the entry can be claimed immediately
 * @param sinceMillis time of the last delivery or nack
 * @param isSetAside true if the entry is parked, after too many deliveries or a fatal nack
 */
public record UnackedEntry(
        TrackedEntry entry,
        @Nullable String consumer,
        long sinceMillis,
        long deliveries,
        boolean isSetAside) {
    public long version() {
        return entry.version();
    }

    /** Returns the time since the last delivery, or since 1970 after a nack, as Redis does. */
    public long idleMillis(long nowMillis) {
        return consumer == null ? nowMillis : Math.max(0, nowMillis - sinceMillis);
    }

    /** Returns true if the entry has no owner or has been idle long enough to be claimed. */
    public boolean isClaimable(long nowMillis, long minIdleMillis) {
        return consumer == null || idleMillis(nowMillis) >= minIdleMillis;
    }

    /** Returns the delivery count plus one, without overflow. */
    long nextDeliveries() {
        return deliveries == Long.MAX_VALUE ? deliveries : deliveries + 1;
    }
}
