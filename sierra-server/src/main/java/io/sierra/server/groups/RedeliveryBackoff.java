package io.sierra.server.groups;

import java.util.UUID;

/**
 * Delays the next delivery of an event that has failed. Unless a rejection has parked the event's
 * stream, the whole member waits, so that an outage of its handler uses up the deliveries of only
 * one event at a time.
 *
 * <p>A {@linkplain SetAside#round parking epoch} only has to grow, so a failure raises the epoch to
 * the Unix time of the next delivery. Nodes of every release preserve this value.
 */
final class RedeliveryBackoff {
    private static final int MAX_DOUBLINGS = 4;

    /** The least factor before the last delivery, so that a low limit survives an outage too. */
    private static final int LAST_FACTOR = 5;

    /** The outage that a rejected event survives with the default first delay or a longer one. */
    private static final long OUTAGE_MILLIS = 600_000;

    private static final int OUTAGE_FACTOR = 600;

    private RedeliveryBackoff() {}

    static long delayMillis(long firstMillis, int failures, int maxDeliveries) {
        int factor = 1 << Math.min(failures - 1, MAX_DOUBLINGS);
        boolean isLast = maxDeliveries > 0 && failures + 1 >= maxDeliveries;
        return firstMillis * Math.max(factor, isLast ? LAST_FACTOR : 1);
    }

    /**
     * Returns the delay of a rejected event. Only its stream waits, so the last delivery can wait
     * until an outage is over.
     */
    static long streamDelayMillis(long firstMillis, int failures, int maxDeliveries) {
        long usual = delayMillis(firstMillis, failures, maxDeliveries);
        return failures + 1 == maxDeliveries
                ? Math.max(usual, Math.min(firstMillis * OUTAGE_FACTOR, OUTAGE_MILLIS))
                : usual;
    }

    static long longestMillis(long firstMillis) {
        return firstMillis << MAX_DOUBLINGS;
    }

    /** Returns true if a member must wait. */
    static boolean pauses(UUID member, Group group, long firstMillis, long nowMillis) {
        return group.blamedOf(member)
                .anyMatch(aside -> pauses(aside, group, firstMillis, nowMillis));
    }

    /**
     * Returns true if a partition pauses its owner. Ignores a time that only a wrong clock
     * explains.
     */
    static boolean pauses(SetAside aside, Group group, long firstMillis, long nowMillis) {
        long left = aside.round() - nowMillis;
        return aside.deliveries() > 0
                && (group.maxDeliveries() > 0 || aside.blamesRejection())
                && left > 0
                && left <= 2 * longestMillis(firstMillis);
    }
}
