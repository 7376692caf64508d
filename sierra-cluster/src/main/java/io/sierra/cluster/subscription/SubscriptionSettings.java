package io.sierra.cluster.subscription;

import io.sierra.protocol.command.Command.Subscribe;

/**
 * Settings of a subscription.
 *
 * @param window maximum number of unacknowledged events, at least 1
 * @param reportsCaughtUp whether to notify the subscriber each time that it catches up
 * @param heartbeatMillis idle time after which the positions are sent; 0 for never
 * @param acknowledgedEnd exclusive end of the cursors that start out as acknowledged
 */
record SubscriptionSettings(
        EventFilter filter,
        long window,
        boolean reportsCaughtUp,
        long heartbeatMillis,
        long acknowledgedEnd,
        long firstCursor) {
    SubscriptionSettings {
        if (window < 1) {
            throw new IllegalArgumentException("window must be at least 1, not " + window);
        }
    }

    SubscriptionSettings(
            EventFilter filter, long window, boolean reportsCaughtUp, long heartbeatMillis) {
        this(filter, window, reportsCaughtUp, heartbeatMillis, 0, 0);
    }

    static SubscriptionSettings of(
            Subscribe command, EventFilter filter, long acknowledgedEnd, long firstCursor) {
        return new SubscriptionSettings(
                filter,
                command.window(),
                command.options().caughtUp(),
                command.options().heartbeatMillis(),
                acknowledgedEnd,
                firstCursor);
    }
}
