package io.sierra.server.push;

import io.sierra.cluster.subscription.EventFilter;
import io.sierra.protocol.command.SubscriptionOptions;
import io.sierra.server.command.GlobPattern;

/**
 * @deprecated Use {@link io.sierra.server.commands.push.EventMatcher}.
 */
@Deprecated
public final class EventMatcher {
    private EventMatcher() {}

    public static EventFilter of(SubscriptionOptions options) {
        return io.sierra.server.commands.push.EventMatcher.of(options);
    }

    public static EventFilter of(GlobPattern streamIds) {
        return io.sierra.server.commands.push.EventMatcher.of(streamIds.unwrap());
    }
}
