package io.sierra.server.groups.internal;

import java.util.SortedSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Delays the next delivery of an event that has failed. Unless a rejection has parked the event's
 * stream, the whole member waits, so that an outage of its handler uses up the deliveries of only
 * one event at a time.
 */
public final class RedeliveryBackoff {
    private static final int MAX_DOUBLINGS = 4;

    /** The least factor before the last delivery, so that a low limit survives an outage too. */
    private static final int LAST_FACTOR = 5;

    /** The outage that a rejected event survives with the default first delay or a longer one. */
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
    public static boolean pauses(
            UUID member, ConsumerGroup group, long firstMillis, long nowMillis) {
        return group.blamedOf(member)
                        .anyMatch(failures -> pauses(failures, group, firstMillis, nowMillis))
                || group.partitions().stream()
                        .filter(partition -> member.equals(partition.owner()))
                        .anyMatch(partition ->
                                pausingStream(partition, firstMillis, nowMillis) != null);
    }

    /** Returns the released stream whose failed delivery pauses a partition's owner, or null. */
    public static @Nullable FailedStream pausingStream(
            PartitionState partition, long firstMillis, long nowMillis) {
        SortedSet<FailedStream> released = partition.failed().in(FailedStream.State.RELEASED);
        return !released.isEmpty() && isPending(released.last().dueMillis(), firstMillis, nowMillis)
                ? released.last()
                : null;
    }

    /**
     * Returns true if a partition pauses its owner. Ignores a time that only a wrong clock
     * explains.
     */
    public static boolean pauses(
            PartitionFailures failures, ConsumerGroup group, long firstMillis, long nowMillis) {

        return failures.deliveries() > 0
                && (group.maxDeliveries() > 0 || failures.blamesRejection())
                && isPending(failures.retryMillis(), firstMillis, nowMillis);
    }

    private static boolean isPending(long retryMillis, long firstMillis, long nowMillis) {
        long left = retryMillis - nowMillis;
        return left > 0 && left <= 2 * longestMillis(firstMillis);
    }
}
