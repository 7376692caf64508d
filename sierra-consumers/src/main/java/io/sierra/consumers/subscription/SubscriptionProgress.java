package io.sierra.consumers.subscription;

import io.sierra.protocol.id.StreamId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of how far a running subscription has got, for monitoring: its sent and acknowledged
 * events, and its read positions.
 *
 * @param sentEvents number of events sent so far
 * @param acknowledgedEvents number of sent events that the client has acknowledged
 * @param window maximum number of unacknowledged events
 * @param positions one for each subscribed stream or partition
 */
public record SubscriptionProgress(
        long sentEvents, long acknowledgedEvents, long window, List<Position> positions) {
    /**
     * The read position in one stream or partition.
     *
     * @param stream null for a partition subscription
     * @param next version or sequence to read next; {@link #UNKNOWN} until the start is resolved
     * @param end exclusive end of the committed events
     */
    public record Position(int partitionId, @Nullable StreamId stream, long next, long end) {
        /** Value of {@code next} while the start position is being resolved. */
        public static final long UNKNOWN = -1;

        /** Returns the number of events between this position and the end. */
        public long lag() {
            return next == UNKNOWN ? 0 : Math.max(0, end - next);
        }
    }
}
