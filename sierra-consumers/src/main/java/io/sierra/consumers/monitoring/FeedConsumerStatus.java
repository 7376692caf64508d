package io.sierra.consumers.monitoring;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.consumers.subscription.SubscriptionProgress;
import io.sierra.consumers.subscription.SubscriptionProgress.Position;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot, for monitoring, of the progress of a named consumer that polls the event feed ({@code
 * EFEED}).
 *
 * @param group null unless the consumer is a member of a consumer group
 * @param next by partition id, the first sequence that the consumer has not confirmed; {@link
 *     #NOT_OWNED} for the partitions of other members
 * @param sent the number of events sent
 * @param unacknowledged the number of those events that a member still has to acknowledge
 * @param isPolling true while a poll is in flight
 * @param lastPollNanos when the last poll ended, by {@link System#nanoTime}
 */
@SuppressWarnings("ArrayRecordComponent") // never compared, and the array is never modified
public record FeedConsumerStatus(
        String name,
        @Nullable String group,
        Origin origin,
        long[] next,
        long sent,
        long unacknowledged,
        boolean isPolling,
        long lastPollNanos) {
    public static final long NOT_OWNED = -1;

    /** The connection of the latest poll. */
    public record Origin(long clientId, String address, String user) {}

    /** Returns an id that depends only on the group and the name. */
    public UUID id() {
        return UUID.nameUUIDFromBytes((name + "\n" + (group == null ? "" : group)).getBytes(UTF_8));
    }

    FeedConsumerStatus plusSent(long events) {
        return new FeedConsumerStatus(
                name, group, origin, next, sent + events, unacknowledged, isPolling, lastPollNanos);
    }

    public long idleNanos(long nowNanos) {
        return isPolling ? 0 : Math.max(0, nowNanos - lastPollNanos);
    }

    /** Returns the consumer's progress, given the end of each partition. */
    public SubscriptionProgress progress(long[] ends) {
        List<Position> positions = new ArrayList<>();
        for (int id = 0; id < next.length; id++) {
            if (next[id] != NOT_OWNED) {
                positions.add(new Position(id, /* stream= */ null, next[id], ends[id]));
            }
        }
        return new SubscriptionProgress(
                sent, sent - unacknowledged, /* window= */ Long.MAX_VALUE, positions);
    }
}
