package io.sierra.consumers.groups;

/**
 * Decides how often a group looks for replicated changes, due retries and timeouts. The interval
 * grows with the number of groups on a node, so that idle groups do not occupy its processors.
 */
final class GroupPollInterval {
    private static final long MIN_MILLIS = 100;
    private static final long MILLIS_PER_GROUP = 1;

    /** A join can wait for three intervals, and clients treat 5 seconds of silence as a failure. */
    private static final long MAX_MILLIS = 1_000;

    private GroupPollInterval() {}

    /** Returns the interval on a node where this many groups have members. */
    static long millisFor(int groupCount) {
        return Math.clamp(groupCount * MILLIS_PER_GROUP, MIN_MILLIS, MAX_MILLIS);
    }
}
