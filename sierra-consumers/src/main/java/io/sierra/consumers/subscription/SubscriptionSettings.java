package io.sierra.consumers.subscription;

import io.sierra.protocol.command.Command.Subscribe;
import io.sierra.storage.read.ScanRange;

/**
 * Settings of a subscription.
 *
 * @param window maximum number of unacknowledged events, at least 1
 * @param reportsCaughtUp whether to notify the subscriber each time that it catches up
 * @param heartbeatMillis idle time after which the positions are sent; 0 for never
 * @param deliveryMillis see {@link GapSettings#deliveryMillis}
 */
public record SubscriptionSettings(
        EventFilter filter,
        long window,
        boolean reportsCaughtUp,
        long heartbeatMillis,
        StalenessGuard guard,
        long deliveryMillis) {
    /** Creates the settings of a subscription from which every trim hides its events. */
    public SubscriptionSettings(
            EventFilter filter,
            long window,
            boolean reportsCaughtUp,
            long heartbeatMillis,
            StalenessGuard guard) {
        this(filter, window, reportsCaughtUp, heartbeatMillis, guard, ScanRange.NO_START);
    }

    public SubscriptionSettings {
        if (window < 1) {
            throw new IllegalArgumentException("window must be at least 1, not " + window);
        }
    }

    static SubscriptionSettings of(
            Subscribe command, EventFilter filter, StalenessGuard guard, GapSettings gaps) {
        return new SubscriptionSettings(
                filter,
                command.window(),
                command.options().caughtUp(),
                command.options().heartbeatMillis(),
                guard,
                gaps.deliveryMillis());
    }
}
