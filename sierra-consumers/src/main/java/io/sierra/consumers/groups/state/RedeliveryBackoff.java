package io.sierra.consumers.groups.state;

import java.util.SortedSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Delays the next delivery of an event that has failed. The delay doubles with each failure, up to
 * 16 times the first delay. The last delivery can wait longer: a rejected event waits 10 minutes by
 * default.
 *
 * <p>After a rejection, normally only the event's stream waits. After a crash on a new event, the
 * whole member waits. If an outage makes the handler crash on every event, the member thus uses up
 * the deliveries of only one event at a time.
 */
public final class RedeliveryBackoff {
    private static final int MAX_DOUBLINGS = 4;

    /**
     * The delay before an event's last delivery is at least this multiple of the first delay, so
     * that even a low limit outlasts a short outage. For example, with a limit of 3 and a first
     * delay of one second, the delays after crashes are 1 and 5 seconds instead of 1 and 2.
     */
    private static final int LAST_FACTOR = 5;

    /**
     * How long a rejected event waits before its last delivery, so that a shorter outage does not
     * park the event. For example, with a limit of 4 and the default first delay of one second, the
     * delays are 1 second, 2 seconds and 10 minutes.
     *
     * <p>A first delay below one second shortens this wait to {@link #OUTAGE_FACTOR} times that
     * delay. If the usual backoff is longer than this wait, the usual backoff applies.
     */
    private static final long OUTAGE_MILLIS = 600_000;

    private static final int OUTAGE_FACTOR = 600;

    private RedeliveryBackoff() {}

    public static long delayMillis(long firstMillis, int failures, int maxDeliveries) {
        int factor = 1 << Math.min(failures - 1, MAX_DOUBLINGS);
        boolean isLast = maxDeliveries > 0 && failures + 1 >= maxDeliveries;
        return firstMillis * Math.max(factor, isLast ? LAST_FACTOR : 1);
    }

    /**
     * Returns the delay of a rejected event. Only its stream waits, so the last delivery can wait
     * until an outage is over.
     */
    public static long streamDelayMillis(long firstMillis, int failures, int maxDeliveries) {
        long usual = delayMillis(firstMillis, failures, maxDeliveries);
        return failures + 1 == maxDeliveries
                ? Math.max(usual, Math.min(firstMillis * OUTAGE_FACTOR, OUTAGE_MILLIS))
                : usual;
    }

    private static long longestMillis(long firstMillis) {
        return firstMillis << MAX_DOUBLINGS;
    }

    /** Returns true if a member must wait. */
    public static boolean isBackingOff(
            UUID member, ConsumerGroup group, long firstMillis, long nowMillis) {
        return group.partitionFailuresOf(member)
                        .anyMatch(failures -> isBackingOff(failures, group, firstMillis, nowMillis))
                || group.partitions().stream()
                        .filter(partition -> member.equals(partition.owner()))
                        .anyMatch(partition ->
                                streamCausingBackoff(partition, firstMillis, nowMillis) != null);
    }

    /** Returns the released stream whose failed delivery pauses a partition's owner, or null. */
    public static @Nullable FailedStream streamCausingBackoff(
            GroupPartitionState partition, long firstMillis, long nowMillis) {
        SortedSet<FailedStream> released =
                partition.failedStreams().inState(FailedStream.State.RELEASED);
        return !released.isEmpty() && isPending(released.last().dueMillis(), firstMillis, nowMillis)
                ? released.last()
                : null;
    }

    /**
     * Returns true if a partition pauses its owner. A retry time that lies more than twice the
     * longest delay ahead must come from a wrong clock, and is ignored.
     */
    public static boolean isBackingOff(
            PartitionFailures failures, ConsumerGroup group, long firstMillis, long nowMillis) {

        return failures.deliveries() > 0
                && (group.maxDeliveries() > 0 || failures.wasLastFailureRejection())
                && isPending(failures.retryAtMillis(), firstMillis, nowMillis);
    }

    private static boolean isPending(long retryMillis, long firstMillis, long nowMillis) {
        long left = retryMillis - nowMillis;
        return left > 0 && left <= 2 * longestMillis(firstMillis);
    }
}
