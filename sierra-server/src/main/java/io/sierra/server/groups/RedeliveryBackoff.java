package io.sierra.server.groups;

import java.util.UUID;

/**
 * Delays the next delivery of an event that has failed. The whole member waits, so that an outage
 * of its handler uses up the deliveries of only one event at a time.
 *
 * <p>A {@linkplain SetAside#round parking epoch} only has to grow, so a failure raises the epoch to
 * the Unix time of the next delivery. Nodes of every release preserve this value.
 */
final class RedeliveryBackoff {
    private static final int MAX_DOUBLINGS = 4;

    /** The least factor before the last delivery, so that a low limit survives an outage too. */
    private static final int LAST_FACTOR = 5;

    private RedeliveryBackoff() {}

    static long delayMillis(long firstMillis, int failures, int maxDeliveries) {
        int factor = 1 << Math.min(failures - 1, MAX_DOUBLINGS);
        return firstMillis * Math.max(factor, failures + 1 >= maxDeliveries ? LAST_FACTOR : 1);
    }

    /** Returns true if a member must wait. Ignores a time that only a wrong clock can explain. */
    static boolean pauses(UUID member, Group group, long firstMillis, long nowMillis) {
        return group.maxDeliveries() > 0
                && group.blamedOf(member)
                        .mapToLong(aside -> aside.round() - nowMillis)
                        .anyMatch(left -> left > 0 && left <= firstMillis << (MAX_DOUBLINGS + 1));
    }
}
