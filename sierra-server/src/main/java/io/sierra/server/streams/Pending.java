package io.sierra.server.streams;

import org.jspecify.annotations.Nullable;

/**
 * An entry that was given out and is not acknowledged.
 *
 * @param consumer null if it was given back: it is due then, however short the time
 * @param sinceMillis time of its last delivery, or at which it was given back
 * @param isSetAside whether it was given out too often, or given back as fatal
 */
public record Pending(
        Entry entry,
        @Nullable String consumer,
        long sinceMillis,
        long deliveries,
        boolean isSetAside) {
    /** Version of the entry. */
    public long version() {
        return entry.version();
    }

    /** Time since its delivery; Redis counts from 1970 for one that was given back. */
    public long idleMillis(long nowMillis) {
        return consumer == null ? nowMillis : Math.max(0, nowMillis - sinceMillis);
    }

    /** Whether it may be claimed. */
    public boolean isDue(long nowMillis, long minIdleMillis) {
        return consumer == null || idleMillis(nowMillis) >= minIdleMillis;
    }

    /** The number of deliveries with one more. */
    long nextDeliveries() {
        return deliveries == Long.MAX_VALUE ? deliveries : deliveries + 1;
    }
}
