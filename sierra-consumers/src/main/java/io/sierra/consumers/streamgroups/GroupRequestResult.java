package io.sierra.consumers.streamgroups;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of applying a {@link GroupRequest}, such as a read or an acknowledgement, to a
 * consumer group.
 *
 * @param isRejected true if the group does not exist or, for a creation, already exists
 * @param count the number of items changed; for an offer, the number of offered versions that other
 *     nodes had already delivered
 * @param deliveries the entries that were delivered
 * @param setAside the entries that were parked
 * @param cursor the pending entry at which {@code XAUTOCLAIM} continues; null at the end
 */
public record GroupRequestResult(
        boolean isRejected,
        long count,
        List<Delivery> deliveries,
        List<TrackedEntry> setAside,
        @Nullable TrackedEntry cursor) {
    static final GroupRequestResult REJECTED =
            new GroupRequestResult(true, 0, List.of(), List.of(), null);

    /**
     * A delivered entry, with its state before this delivery.
     *
     * @param idleMillis time since the previous delivery; 0 for a new entry
     * @param earlier the number of previous deliveries
     */
    public record Delivery(TrackedEntry entry, long idleMillis, long earlier) {}

    static GroupRequestResult of(long count) {
        return new GroupRequestResult(false, count, List.of(), List.of(), null);
    }
}
