package io.sierra.server.commands.subscriptions;

import io.sierra.consumers.gaps.GapPolicy;
import io.sierra.consumers.gaps.RequiredEvents;
import io.sierra.consumers.subscription.EventFilter;
import io.sierra.consumers.subscription.EventFilterFactory;
import io.sierra.consumers.subscription.GapSettings;
import io.sierra.protocol.command.SubscriptionOptions;
import io.sierra.protocol.consumer.StreamPrefixes;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.state.ConsumerClock;
import java.util.OptionalLong;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The options of EPSUB that concern deleted events.
 *
 * @param policy the policy without a start
 * @param key only streams with this partition key can have a gap; null for all streams
 */
record GapOptions(GapPolicy policy, OptionalLong sinceMillis, @Nullable PartitionKey key) {
    static final GapOptions NONE =
            new GapOptions(GapPolicy.UNCHECKED, OptionalLong.empty(), /* key= */ null);

    /** Returns the filter of a subscription. */
    EventFilter filter(SubscriptionOptions options) {
        EventFilter filter = EventFilterFactory.of(options);
        return filter.withQuery(policy.widen(filter.query()));
    }

    /** Returns the settings of a subscription without a group. */
    GapSettings settings(SubscriptionOptions filter, CommandDispatcher client) {
        if (sinceMillis.isPresent()) {
            return settingsByStart(filter, client).apply(sinceMillis.getAsLong());
        }
        return policy.isChecked()
                ? GapSettings.of(
                        policy, requiredEvents(filter, client), client.commands().groups().clock())
                : GapSettings.NONE;
    }

    /** Returns a thread-safe function from a consumer's start to its settings. */
    LongFunction<GapSettings> settingsByStart(
            SubscriptionOptions filter, CommandDispatcher client) {
        RequiredEvents required = requiredEvents(filter, client);
        long eraseDelayMillis = client.node().storeStatus().eraseDelayMillis();
        ConsumerClock clock = client.commands().groups().clock();
        return start -> GapSettings.of(policy.withStart(start, eraseDelayMillis), required, clock);
    }

    private RequiredEvents requiredEvents(SubscriptionOptions filter, CommandDispatcher client) {
        return RequiredEvents.of(
                StreamPrefixes.ofUtf8(filter.streamPrefixes()),
                filter.names(),
                key,
                client.permissions().userIfRestricted());
    }
}
