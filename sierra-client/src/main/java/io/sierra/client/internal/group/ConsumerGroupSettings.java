package io.sierra.client.internal.group;

import java.util.List;

/** The settings of a consumer group. Only a fresh, unshared copy is ever modified. */
public final class ConsumerGroupSettings {
    public final String group;
    public String stream = "";
    public boolean isFromLatest;
    public int parallel = 1;
    public int maxDeliveries = 5;
    public long firstPauseMillis = 1_000;
    public long claimMillis = 30_000;

    public ConsumerGroupSettings(String group) {
        if (group.isEmpty()) {
            throw new IllegalArgumentException("the consumer group name must not be empty");
        }
        this.group = group;
    }

    public ConsumerGroupSettings copy() {
        ConsumerGroupSettings copy = new ConsumerGroupSettings(group);
        copy.stream = stream;
        copy.isFromLatest = isFromLatest;
        copy.parallel = parallel;
        copy.maxDeliveries = maxDeliveries;
        copy.firstPauseMillis = firstPauseMillis;
        copy.claimMillis = claimMillis;
        return copy;
    }

    /** Returns the backoff after this many failed deliveries, capped at the claim time. */
    long pauseMillisAfter(long deliveries) {
        return (long)
                Math.min((double) claimMillis, firstPauseMillis * Math.pow(2, deliveries - 1.0));
    }

    List<Object> createCommand() {
        return List.of("XGROUP", "CREATE", stream, group, isFromLatest ? "$" : "0", "MKSTREAM");
    }

    @Override
    public String toString() {
        return "consumer group " + group + " of stream " + stream;
    }
}
