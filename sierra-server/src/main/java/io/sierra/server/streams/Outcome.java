package io.sierra.server.streams;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of a {@link GroupRequest}.
 *
 * @param isRefused true if the group does not exist or, for a creation, already exists
 * @param count the number of items changed; for an offer, the number of offered versions that other
 *     nodes had already delivered
 * @param deliveries the entries that were delivered
 * @param setAside the entries that were parked
 * @param cursor the pending entry at which {@code XAUTOCLAIM} continues; null at the end
 */
public record Outcome(
        boolean isRefused,
        long count,
        List<Delivery> deliveries,
        List<Entry> setAside,
        @Nullable Entry cursor) {
    static final Outcome REFUSED = new Outcome(true, 0, List.of(), List.of(), null);

    /**
     * A delivered entry, with its state before this delivery.
     *
     * @param idleMillis time since the previous delivery; 0 for a new entry
     * @param earlier the number of previous deliveries
     */
    public record Delivery(Entry entry, long idleMillis, long earlier) {}

    static Outcome of(long count) {
        return new Outcome(false, count, List.of(), List.of(), null);
    }
}
