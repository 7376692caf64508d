package io.sierra.client.internal.group;

import io.sierra.client.internal.subscription.GapPolicy;
import io.sierra.client.internal.subscription.SubscriptionFilter;
import io.sierra.client.resp.RespValue;
import io.sierra.protocol.consumer.StreamPrefixes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The settings of a consumer group. Only a fresh, unshared copy is ever modified. */
public final class ConsumerGroupSettings {
    public final String group;

    /** Empty for a group of the feed. */
    public String stream = "";

    public StreamPrefixes prefixes = StreamPrefixes.ALL;

    /** Empty for all events. */
    public List<String> names;

    public long filterVersion;
    public GapPolicy gaps = new GapPolicy(GapPolicy.Needs.EVENTS, /* allowedUntil= */ null);
    public boolean isFromLatest;
    public int parallel = 1;
    public int maxDeliveries = 5;
    public long firstPauseMillis = 1_000;
    public long claimMillis = 30_000;

    // Whether the application has set the option.
    public boolean hasMaxDeliveries;
    public boolean hasRetryAfter;

    public ConsumerGroupSettings(String group, List<String> names) {
        if (group.isEmpty()) {
            throw new IllegalArgumentException("the consumer group name must not be empty");
        }
        this.group = group;
        this.names = names;
    }

    public ConsumerGroupSettings copy() {
        ConsumerGroupSettings copy = new ConsumerGroupSettings(group, names);
        copy.stream = stream;
        copy.isFromLatest = isFromLatest;
        copy.parallel = parallel;
        copy.maxDeliveries = maxDeliveries;
        copy.firstPauseMillis = firstPauseMillis;
        copy.claimMillis = claimMillis;
        copy.prefixes = prefixes;
        copy.filterVersion = filterVersion;
        copy.gaps = gaps;
        copy.hasMaxDeliveries = hasMaxDeliveries;
        copy.hasRetryAfter = hasRetryAfter;
        return copy;
    }

    public boolean usesFeed() {
        return stream.isEmpty();
    }

    public boolean selects(String eventName) {
        return names.isEmpty() || names.contains(eventName);
    }

    /** Returns the backoff after this many failed deliveries, capped at the claim time. */
    long pauseMillisAfter(long deliveries) {
        return (long)
                Math.min((double) claimMillis, firstPauseMillis * Math.pow(2, deliveries - 1.0));
    }

    List<Object> createCommand() {
        return List.of("XGROUP", "CREATE", stream, group, isFromLatest ? "$" : "0", "MKSTREAM");
    }

    /** Returns the words that each poll of a member begins with, as in the other clients. */
    List<Object> pollCommand(String member) {
        List<Object> words =
                new ArrayList<>(
                        List.of("EFEED", "GROUP", group, member, "MAXDELIVERIES", maxDeliveries));
        if (isFromLatest) {
            words.addAll(List.of("FROM", "LATEST"));
        }
        words.addAll(SubscriptionFilter.optionsOf(prefixes, names));
        if (filterVersion > 0) {
            words.addAll(List.of("FILTERVERSION", filterVersion));
        }
        return words;
    }

    /** Returns this group's entry in the reply of {@code XINFO GROUPS}, or null. */
    RespValue.@Nullable Dictionary findGroupIn(RespValue groups) throws IOException {
        for (RespValue each : PendingEntry.elementsOf(groups)) {
            if (each.asDictionary().text("name").equals(group)) {
                return each.asDictionary();
            }
        }
        return null;
    }

    @Override
    public String toString() {
        return "consumer group " + group + (usesFeed() ? "" : " of stream " + stream);
    }
}
