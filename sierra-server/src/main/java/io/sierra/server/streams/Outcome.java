package io.sierra.server.streams;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Outcome of a {@link GroupRequest}.
 *
 * @param isRefused whether there is no such group or, for its creation, there is one
 * @param count of what was changed; for an offer, the versions that others had taken before
 * @param deliveries entries that were given out
 * @param setAside entries that were set aside
 * @param cursor pending entry at which {@code XAUTOCLAIM} goes on; null at the end
 */
public record Outcome(
        boolean isRefused,
        long count,
        List<Delivery> deliveries,
        List<Entry> setAside,
        @Nullable Entry cursor) {
    static final Outcome REFUSED = new Outcome(true, 0, List.of(), List.of(), null);

    /**
     * An entry that is given out, and its state before.
     *
     * @param idleMillis since its last delivery; 0 if it is new
     * @param earlier number of deliveries
     */
    public record Delivery(Entry entry, long idleMillis, long earlier) {}

    static Outcome of(long count) {
        return new Outcome(false, count, List.of(), List.of(), null);
    }
}
